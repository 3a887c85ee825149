package partitionlog

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// keptLog returns a replica whose batches have different sizes and are in kept files, and an intact copy.
func keptLog(t *testing.T, segmentBytes int64) (*modelReplica, *Log) {
	c := Config{TopicID: testTopic, SegmentBytes: segmentBytes}
	r, peer := attachedLogs(t, 1, c)[0], openLog(t, newMem(t), c, nil, Boot)
	for i := range 150 {
		r.produce(batchOf(protocol.Offset(i), 1, 100+3*i))
		must(t, r.sync())
	}
	r.checkpointNow()
	must(t, errors.Join(peer.Append(r.batches), r.wal.Release(true), r.collect()))
	return r, peer
}

// keptFile returns the names of a file and of its index, its content, and its offsets.
func (r *modelReplica) keptFile(sequence uint32) (name, index string, data []byte, offsets []protocol.Offset) {
	name = wal.FilePath(modelWAL, sequence)
	data, err := vfs.ReadFile(r.disk, name, 1<<20)
	must(r.t, err)
	for _, b := range r.batches {
		if bytes.Contains(data, b) {
			offsets = append(offsets, b.BaseOffset())
		}
	}
	return name, strings.TrimSuffix(name, ".wal") + ".index", data, offsets
}

func TestLostWALFilesCostOnlyTheirBatches(t *testing.T) {
	for variant := range 4 {
		withoutIndex, putBack := variant&1 != 0, variant&2 != 0
		r, peer := keptLog(t, 0)
		var lost []protocol.Offset
		removed := map[string][]byte{}
		for _, sequence := range []uint32{2, 5} {
			name, index, data, offsets := r.keptFile(sequence)
			lost, removed[name] = append(lost, offsets...), data
			if must(t, r.disk.Remove(name)); withoutIndex {
				must(t, r.disk.Remove(index))
			}
		}
		for range 2 {
			must(t, r.boot())
			if got := reportedOffsets(r.log); !slices.Equal(got, lost) {
				t.Fatalf("Open has reported %v, want %v", got, lost)
			}
			wantUnserved(t, r.log, lost...)
			if !putBack {
				r.sortAll()
			}
			r.checkpointNow()
			must(t, r.collect())
		}
		if putBack {
			for name, data := range removed {
				must(t, vfs.WriteFileSync(r.disk, name, data))
			}
		} else if err := patch(r.shared, replicaSource(peer)); withoutIndex && errors.Is(err, ErrUnpatchable) {
			continue
		}
		r.checkpointNow()
		must(t, errors.Join(r.collect(), r.collect(), r.boot()))
		wantUnserved(t, r.log)
	}
}

func TestAWALFileThatIsDamagedWithItsIndexCostsOnlyTheDamagedBatches(t *testing.T) {
	for _, segmentBytes := range []int64{0, 1500} {
		r, peer := keptLog(t, segmentBytes)
		name, index, data, offsets := r.keptFile(2)
		lost := []protocol.Offset{offsets[2], offsets[3], offsets[12]}
		for _, offset := range lost {
			must(t, r.disk.FlipBit(name, int64(bytes.Index(data, r.batches[offset])+80), 1))
		}
		must(t, errors.Join(r.disk.FlipBit(index, 70, 1), r.boot()))
		wantUnserved(t, r.log, lost...)
		r.sortAll()
		wantUnserved(t, r.log, lost...)
		must(t, patch(r.shared, replicaSource(peer)))
		wantUnserved(t, r.log)
	}
}

func TestTheBatchesOfALostWALFileTakeOneRepair(t *testing.T) {
	for _, readAll := range []bool{false, true} {
		r, peer := keptLog(t, 0)
		name, _, _, lost := r.keptFile(2)
		if must(t, r.disk.Remove(name)); readAll {
			wantUnserved(t, r.log, lost...)
		}
		if _, err := r.log.View().Read(lost[0], 1, true); err == nil || len(r.shared.Damage()) != 1 {
			t.Fatalf("got %v and %d ranges, want one", err, len(r.shared.Damage()))
		}
		must(t, patch(r.shared, replicaSource(peer)))
		wantUnserved(t, r.log)
	}
}
