package mirrors

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// strays are the records that a topic loses when it goes back to a fork or to a cut.
type strays struct {
	Topic   string `json:"topic"`
	To      string `json:"to"` // the topic that they are saved to
	Records int64  `json:"records"`

	partitions []strayRange
}

// strayRange says where the strays of one partition are.
type strayRange struct {
	fork      partition.Fork
	from, end protocol.Offset
	differs   bool // The logs part before the fork, so all records from there on count.
	// The shared records from kept up to sourceStart count too: this cluster cannot keep them, and the other one
	// has deleted them.
	kept, sourceStart protocol.Offset
}

// strayName contains a part of the topic's id and of the time of the fork, so that a repeated command finds
// its own topic, and that of no other fork.
func strayName(topic, topicID string, forkedAt int64) string {
	const longest = 220
	id, _ := image.ParseTopicID(topicID) // The node has written it.
	sum := crc32.ChecksumIEEE(binary.BigEndian.AppendUint64(id[:], uint64(forkedAt)))
	return fmt.Sprintf("%s%s%08x", topic[:min(len(topic), longest)], api.SavedInfix, sum)
}

// recopied counts the partitions that end below their fork after a truncation.
func (s *strays) recopied() (count int) {
	for _, r := range s.partitions {
		if r.kept < min(r.fork.Stable, r.end) {
			count++
		}
	}
	return count
}

// count sets Records.
func (s *strays) count(ctx context.Context, logs *logs) error {
	s.Records = 0
	for index := range int32(len(s.partitions)) {
		if err := s.each(ctx, logs, index, func(batch.Record) { s.Records++ }); err != nil {
			return err
		}
	}
	return nil
}

// marker ends a transaction.
type marker struct {
	offset  protocol.Offset
	commits bool
}

// each calls take for the committed records beyond the fork, and for those before it whose transaction was
// open there. It finds the outcomes itself, since a read of committed records would end at a transaction that
// stays open.
func (s *strays) each(ctx context.Context, logs *logs, index int32, take func(batch.Record)) error {
	r, markers := &s.partitions[index], map[int64][]marker{}
	from := r.from
	if r.kept < r.sourceStart {
		from = min(from, r.kept)
	}
	err := logs.eachBatch(ctx, s.Topic, index, from, r.end, func(b batch.Batch) error {
		if commits, ends := b.Ends(); b.IsControl() && ends {
			markers[b.ProducerID()] = append(markers[b.ProducerID()], marker{b.BaseOffset(), commits})
		}
		return nil
	})
	if err != nil {
		return err
	}
	return logs.eachBatch(ctx, s.Topic, index, from, r.end, func(b batch.Batch) error {
		outlastsFork := b.LastOffset() >= r.fork.Offset
		if b.IsTransactional() {
			own := markers[b.ProducerID()]
			at, _ := slices.BinarySearchFunc(own, b.BaseOffset(), func(m marker, offset protocol.Offset) int {
				return cmp.Compare(m.offset, offset)
			})
			if b.IsControl() || at == len(own) || !own[at].commits {
				return nil
			}
			outlastsFork = own[at].offset >= r.fork.Offset
		}
		isStray := (outlastsFork || r.differs) && b.LastOffset() >= r.from
		if b.IsControl() || !isStray && b.BaseOffset() >= r.sourceStart {
			return nil
		}
		return b.Records(func(record batch.Record) bool {
			if isStray && record.Offset >= r.from || r.kept <= record.Offset && record.Offset < r.sourceStart {
				take(record)
			}
			return true
		})
	})
}
