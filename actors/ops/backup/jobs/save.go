package jobs

import (
	"context"
	"errors"
	"fmt"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// readAttempts bounds how often the log of one partition is read from its start for one backup.
const readAttempts = 4

// saver saves the records of covered topics for one backup.
type saver struct {
	*Node
	root   string
	name   manifest.Name
	now    time.Time
	stored chunkListing
	// leftover has, by folder, the chunks that an interrupted attempt at this backup has uploaded.
	leftover map[string][]manifest.ChunkID
	failed   sync.Map // int32 → error: the other partitions with such a leader, or none, are not tried
	uploaded atomic.Int64
	cutLost  atomic.Bool // a log has changed below its cut before its records were saved
}

// listStored finds the chunks that the backup can refer to.
func (s *saver) listStored(ctx context.Context) (err error) {
	s.stored, err = s.Store.listChunks(ctx, s.root)
	s.leftover = map[string][]manifest.ChunkID{}
	for object := range s.stored {
		id, ok := chunks.Parse(object)
		if ok && path.Ext(object) == ".log" && id.Owner == s.name.Owner && id.Sequence == s.name.Sequence {
			s.leftover[path.Dir(object)] = append(s.leftover[path.Dir(object)], id)
		}
	}
	return err
}

func originOf(topic *manifest.Topic, index int32) partitionlog.Origin {
	return partitionlog.Origin{Topic: topic.Name, TopicID: topic.ID, Partition: index}
}

// save brings the records of a partition up to date. p has those of the previous backup, and keeps them if
// that fails. It loses its cut if the log no longer has the records of that moment.
func (s *saver) save(ctx context.Context, e *extent, p *manifest.Partition) error {
	if e.log == nil {
		return e.err
	}
	if failure, has := s.failed.Load(s.leader(e.topic, e.index)); has {
		return failure.(error)
	}
	origin := partitionlog.Origin{Topic: e.topic.Name, TopicID: e.topic.ID, Partition: e.index}
	stored := func(c manifest.Chunk) bool {
		object := chunks.Name(s.root, origin, c.ChunkID)
		return !s.Store.isDamaged(object) && s.stored[object] == c.Bytes
	}
	known := map[int64][]manifest.ChunkID{}
	for _, id := range s.leftover[chunks.Folder(s.root, origin)] {
		known[id.Base] = append(known[id.Base], id)
	}
	for _, c := range p.Records.AllChunks() {
		if stored(c) {
			known[c.Base] = append(known[c.Base], c.ChunkID)
		}
	}
	var n *increment
	var err error
	for attempt, old, log := 0, p.Records, *e.log; attempt < readAttempts; attempt++ {
		if p.Cut != nil && (err == errPassed || log.Group != e.sample.Group) {
			p.Cut = nil
			s.cutLost.Store(true)
		}
		n = newIncrement(old, log, p.Cut, s.now, stored)
		n.newLeader = p.Cut != nil && log.Epoch != e.sample.Epoch
		if err = s.read(ctx, e.partition(), n, known); err == errDiverged || err == errPurged {
			old = nil
		} else if err != errPassed {
			break
		}
		log = n.log
	}
	if failure, is := errors.AsType[bucketFailure](err); is {
		s.failed.Store(failure.node, failure)
	} else if errors.Is(err, errNoLeader) {
		s.failed.Store(int32(partition.NoLeader), err)
	}
	if err == nil {
		p.Records = &n.records
	} else {
		p.Records = n.salvage(p.Records)
	}
	// Retention, uploads and producers have gone on meanwhile.
	p.Start, p.Uploads = max(p.Start, min(n.log.Start, n.records.Start)), n.log.Uploads
	if p.End = max(p.End, p.Start, n.end); p.Cut == nil {
		p.End = max(p.End, n.records.End)
	}
	return err
}

// read has the leader upload one chunk after the other.
func (s *saver) read(ctx context.Context, p chunks.Partition, n *increment,
	known map[int64][]manifest.ChunkID,
) error {
	for from, to, more := n.next(); more; from, to, more = n.next() {
		save := chunks.Save{
			Partition: p, From: from, To: to, Open: n.records.Open, Backup: s.name, Known: known[from],
			Expect: n.expect,
		}
		response, err := s.callLeader(ctx, p, chunks.Request{Save: &save}, requestTimeout)
		if err != nil {
			return err
		}
		if chunk := response.Saved.Chunk; response.Saved.Uploaded {
			s.uploaded.Add(chunk.Bytes)
			known[chunk.Base] = append(known[chunk.Base], chunk.ChunkID)
		}
		if err := n.add(response.Saved); err != nil {
			return err
		}
	}
	return nil
}

// confirm makes sure that this node sees the chunks that the leaders have uploaded. It does not if a folder
// is not shared.
func (s *saver) confirm(ctx context.Context, m *manifest.Manifest) (err error) {
	if s.uploaded.Load() > 0 {
		if s.stored, err = s.Store.listChunks(ctx, s.root); err != nil {
			return err
		}
	}
	var truncated []string
	for object, chunk := range chunksOf(s.root, m) {
		switch bytes, has := s.stored[object]; {
		case chunk.Sequence != s.name.Sequence || bytes == chunk.Bytes:
		case has:
			truncated = append(truncated, object)
		default:
			return fmt.Errorf("%s was uploaded, but node %d does not find it in %s: all nodes need the same "+
				"bucket, and a folder has to be shared among them", object, s.Env.NodeID, s.Store)
		}
	}
	if len(truncated) > 0 {
		return errors.Join(fmt.Errorf("%s %w", truncated[0], errTruncated),
			s.Store.remove(ctx, truncated, maxParallel))
	}
	return nil
}

// errTruncated says that a new chunk has the wrong size, and was removed for the next attempt.
var errTruncated = errors.New("does not have the size that was uploaded")
