package logsalvage

import (
	"context"
	"math"
	"path"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Input is what a data directory has of a log.
type Input struct {
	FS     vfs.FS
	Dir    string
	Config partitionlog.Config
	State  partitionlog.State // nil if there is none
	Group  wal.GroupID
	// Stores are catalogs of the shared log. The first one is what the next start has.
	Stores []*sharedlog.Store
	// Tail becomes a part of the log. It is zero if the entries after the checkpoint stay with Raft.
	Tail Tail
	// IgnoreBucket gives up damaged batches even if they were uploaded.
	IgnoreBucket bool
	// NeedsConfirmation withholds the fillers until the cluster agrees; see partitionlog/given_up.go.
	NeedsConfirmation bool

	// The functions may be nil. ListBucket returns the uploaded segments, if their table is lost.
	ListBucket func() ([]partitionlog.RemoteSegment, error)
	// Abandoned reports whether no coordinator will end the open transaction of a producer.
	Abandoned func(producer int64) bool
	// OnBatch sees each intact batch, which is valid only during the call.
	OnBatch func(batch.Batch)
}

// Tail describes the committed entries after a checkpoint.
type Tail struct {
	Batches []batch.Batch // intact, ascending
	Remains []batch.Batch // of damaged entries, each with at least a header
	// Holes says that entries are lost, and Stale that a later checkpoint or later entries may be.
	Holes, Stale bool
	File         string // in which they were
	// LostEntries is the number of holes after the last intact batch. LostBytes bounds all that is lost there.
	LostEntries, LostBytes int64
	// MinEnd is an offset that the log is known to have reached.
	MinEnd protocol.Offset
}

// Finding is one piece of damage. Base and Next are equal unless it affects records.
type Finding struct {
	File, Reason string
	Base, Next   protocol.Offset
	// Uploaded says that the bucket has the records, and Estimated that Next is only an upper bound.
	Uploaded, Estimated bool
}

// Salvage is an examined log.
type Salvage struct {
	Findings []Finding
	// MaxEpoch and MaxProducerID are the largest ones that were seen.
	MaxEpoch      protocol.LeaderEpoch
	MaxProducerID int64

	in         Input
	state      format.State
	names      []string         // in the directory
	foreign    bool             // the directory belongs to another topic
	producers  *producers.Table // nil if the table is lost
	remote     *partitionlog.RemoteTable
	progress   format.CompactionProgress
	segments   []*listedSegment
	gaps       []gap
	txns       transactions
	tombstones []batch.Record  // for the end of the log
	start      protocol.Offset // of the local part afterwards
	err        error           // a failure that is no damage
}

// listedSegment is a segment as the checkpoint, the manifest or the names of the files describe it.
type listedSegment struct {
	format.ManifestEntry // the end of the last one is openEnd
	ranges               format.SharedRanges
	fileBytes            int64
	intactBytes          int64
	rewrite              bool
	indexIntact          bool
	hole                 *format.Erasure // nil if nothing is erased
	rest                 batch.Batch     // of the batch that the hole cuts
}

const openEnd = protocol.Offset(math.MaxInt64)

// Examine reads all of a log. It completes interrupted renames as Open does, so a caller that must not write
// passes a file system that discards changes.
func Examine(ctx context.Context, in Input) (_ *Salvage, err error) {
	in.Config = partitionlog.WithDefaults(in.Config)
	s := &Salvage{in: in, state: format.EmptyState()}
	if in.State != nil {
		if s.state, err = format.DecodeState(in.State); err != nil {
			return nil, err
		}
	}
	s.start, s.MaxEpoch = s.state.Start, max(0, s.state.Epochs.Latest())
	if err := s.readDirectory(); err != nil {
		return nil, err
	}
	w := walker{Salvage: s, ctx: ctx, onBatch: s.noteBatch, onGap: s.noteGap}
	for _, segment := range s.segments {
		s.checkIndexes(segment)
		if err := w.walk(segment); err != nil {
			return nil, err
		}
		segment.rewrite = segment.rewrite || segment.fileBytes > segment.intactBytes ||
			segment.Known && segment.Size != segment.intactBytes
	}
	s.decideTransactions()
	return s, s.err
}

func (s *Salvage) noteBatch(segment *listedSegment, b batch.Batch, inPlace bool) error {
	if !inPlace && segment.ranges.Holding(b.BaseOffset()) != nil && b.BaseOffset() >= s.state.Start {
		s.harmless(format.FileName(segment.Base, format.SuffixLog), "batches are damaged, but have an intact copy")
	}
	segment.rewrite = segment.rewrite || !inPlace
	segment.intactBytes += int64(len(b))
	s.MaxEpoch, s.MaxProducerID = max(s.MaxEpoch, b.LeaderEpoch()), max(s.MaxProducerID, b.ProducerID())
	s.txns.follow(b, s.gaps)
	if s.in.OnBatch != nil {
		s.in.OnBatch(b)
	}
	return nil
}

func (s *Salvage) noteGap(segment *listedSegment, g gap) error {
	segment.rewrite, s.gaps = true, append(s.gaps, g)
	if g.next <= s.state.Start {
		return nil // These records are deleted, and may be erased.
	}
	f := Finding{File: g.file, Reason: g.reason, Base: max(g.base, s.state.Start)}
	if uploaded := s.remote.Between(f.Base, g.next); len(uploaded) > 0 && !s.in.IgnoreBucket {
		s.start = uploaded[len(uploaded)-1].End
		f.Next, f.Uploaded = min(g.next, s.start), true
		s.add(f)
		f.Base = f.Next
	}
	if f.Next, f.Uploaded, f.Estimated = g.next, false, g.estimated; f.Base < f.Next {
		s.add(f)
	}
	return nil
}

// add joins a finding with the previous one if it continues that.
func (s *Salvage) add(f Finding) {
	if n := len(s.Findings); n > 0 {
		last, continued := &s.Findings[n-1], f
		if continued.Base, continued.Next = last.Base, f.Base; continued == *last {
			last.Next = f.Next
			return
		}
	}
	s.Findings = append(s.Findings, f)
}

func (s *Salvage) harmless(name, reason string) {
	s.add(Finding{File: path.Join(s.in.Dir, name), Reason: reason})
}

// AddTombstone has Write end the log with a tombstone.
func (s *Salvage) AddTombstone(key []byte, timestamp int64) {
	s.tombstones = append(s.tombstones, batch.Record{Key: key, Timestamp: timestamp})
	s.segments[len(s.segments)-1].rewrite = true
}

// Bytes returns about how much Write writes, and not less.
func (s *Salvage) Bytes() int64 {
	const smallFiles, segmentFiles, gapBytes, indexShare = 32 << 10, 16 << 10, 256, 128
	size := int64(smallFiles + gapBytes*len(s.gaps))
	for _, tombstone := range s.tombstones {
		size += int64(gapBytes + len(tombstone.Key))
	}
	if s.producers != nil {
		size += int64(s.producers.Len()) * gapBytes
	}
	for _, segment := range s.segments {
		if size += segmentFiles + segment.intactBytes/indexShare; segment.rewrite {
			size += segment.intactBytes
		}
	}
	return size
}

// TryOpen returns why a start cannot open the log as it is. fs must discard changes.
func (s *Salvage) TryOpen(fs vfs.FS) error {
	if s.in.State == nil && !s.has(format.NameEpochs) {
		return nil
	}
	if exists, _ := partitionlog.Exists(fs, s.in.Dir); !exists && !s.state.Shared.NoDirectory {
		return &partitionlog.CorruptError{File: s.in.Dir, Reason: "it is missing"}
	}
	config := partitionlog.NewShared(s.in.Stores[0]).Attach(s.in.Config, s.in.Group)
	l, err := partitionlog.Open(fs, s.in.Dir, config, s.in.State, partitionlog.Boot)
	if err != nil {
		return err
	}
	return l.Close()
}
