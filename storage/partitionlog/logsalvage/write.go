package logsalvage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
	"github.com/chronik-go/chronik/storage/vfs"
)

// writer is a running Salvage.Write. All its segments are closed, and an empty active one follows.
type writer struct {
	*Salvage
	fs  vfs.FS
	dir string

	next     format.State
	manifest []format.ManifestEntry
	table    *producers.Table
	open     format.OpenTransactions
	gapsSeen int
	marked   []protocol.Offset // the offsets of the new markers, ascending

	index   format.IndexBuilder // of the current segment
	file    vfs.File
	pending []byte
}

const writeBytes = 1 << 20

var errUnstable = errors.New("the disk gave other data at the second read")

// Write durably writes the files that the salvaged log needs into the new directory dir. It returns the State
// of the log once they have replaced their namesakes, and the names of the other files that have to go.
func (s *Salvage) Write(
	ctx context.Context, fs vfs.FS, dir string,
) (_ partitionlog.State, obsolete []string, err error) {
	if err := vfs.MkdirAllSync(fs, dir); err != nil {
		return nil, nil, err
	}
	w := writer{Salvage: s, fs: fs, dir: dir, marked: slices.Sorted(maps.Keys(s.txns.markers))}
	w.next = format.State{
		Start: s.start, First: s.state.First, End: s.state.First, Epochs: s.state.Epochs,
		SnapshotOffset: protocol.NoOffset,
		Shared:         format.SharedState{TopicID: s.in.Config.TopicID, Name: path.Base(s.in.Dir)},
	}
	if w.table = producers.New(s.in.Config.MaxProducers); s.producers != nil {
		w.table, w.next.ProducersEnd = new(s.producers.Clone()), s.state.ProducersEnd
	}
	defer func() {
		if w.file != nil {
			_ = w.file.Close() // There is an error already.
		}
	}()
	if err := w.writeSegments(ctx); err != nil {
		return nil, nil, err
	}
	if err := w.writeSmallFiles(); err != nil {
		return nil, nil, err
	}
	if !w.next.Valid() {
		panic(fmt.Sprintf("BUG: got the state %+v from a salvage, want a valid one", w.next))
	}
	return w.next.Encode(), s.obsolete(), fs.SyncDir(dir)
}

func (s *Salvage) obsolete() []string {
	kept := map[protocol.Offset]bool{}
	for _, segment := range s.segments {
		kept[segment.Base] = !segment.rewrite
	}
	return slices.DeleteFunc(slices.Clone(s.names), func(name string) bool {
		base, suffix, ours := format.ParseName(name)
		ofSegment := slices.Contains(format.SegmentSuffixes[:], suffix)
		return !s.foreign && (!ours || ofSegment && (kept[base] || base < s.state.First))
	})
}

func (w *writer) writeSegments(ctx context.Context) error {
	pass := walker{Salvage: w.Salvage, ctx: ctx, onBatch: w.copyBatch, onGap: w.fillGap}
	w.index = format.NewIndexBuilder(w.next.End)
	for _, segment := range w.segments {
		err := pass.walk(segment)
		for _, m := range w.txns.abandoned {
			if err == nil && segment.End == openEnd {
				err = w.append(segment, m.build(w.next.End, w.epoch()))
			}
		}
		for _, record := range w.tombstones {
			if err == nil && segment.End == openEnd {
				place := batch.Options{BaseOffset: w.next.End, LeaderEpoch: w.epoch()}
				err = w.append(segment, batch.Build(place, record))
			}
		}
		if err == nil {
			err = w.seal(segment)
		}
		if err != nil {
			return err
		}
	}
	if w.gapsSeen != len(w.gaps) {
		return errUnstable
	}
	return nil
}

func (w *writer) copyBatch(segment *listedSegment, b batch.Batch, inPlace bool) error {
	if !inPlace && !segment.rewrite {
		return errUnstable
	}
	if w.txns.drops(b) {
		b = batch.Filler(b.BaseOffset(), b.LastOffset(), b.LeaderEpoch())
	}
	return w.append(segment, b)
}

// epoch returns the leader epoch for a new batch at the end.
func (w *writer) epoch() protocol.LeaderEpoch {
	return max(0, w.next.Epochs.At(max(w.next.End, w.state.Start)))
}

func (w *writer) fillGap(segment *listedSegment, g gap) error {
	if w.gapsSeen == len(w.gaps) || w.gaps[w.gapsSeen] != g {
		return errUnstable
	}
	w.gapsSeen++
	unknown := g.next > w.next.ProducersEnd
	for at := g.base; at < g.next; at = w.next.End {
		next := min(g.next, at+math.MaxInt32)
		for _, e := range w.next.Epochs {
			if e.Start > at {
				next = min(next, e.Start)
			}
		}
		if i, _ := slices.BinarySearch(w.marked, at+1); i < len(w.marked) {
			next = min(next, w.marked[i])
		}
		b := batch.Filler(at, next-1, w.epoch())
		if m, found := w.txns.markers[at]; found {
			b = m.build(at, w.epoch())
		}
		if err := w.append(segment, b); err != nil {
			return err
		}
	}
	if unknown { // Any producer may have used sequence numbers in the gap. An unknown one may continue with any.
		w.table.RemoveIf(func(p *producers.Producer) bool { return !p.InTransaction() })
	}
	return nil
}

func (w *writer) append(segment *listedSegment, b batch.Batch) error {
	h := b.Header()
	if segment.rewrite && (!w.index.Fits(h.LastOffset) || w.index.Size+int64(len(b)) > format.MaxSegmentBytes) {
		if err := w.seal(segment); err != nil {
			return err
		}
	}
	if h.BaseOffset >= w.state.End && h.LeaderEpoch > w.next.Epochs.Latest() {
		w.next.Epochs = w.next.Epochs.With(h.LeaderEpoch, h.BaseOffset)
	}
	w.index.AddHeader(&h, w.in.Config.IndexIntervalBytes)
	if e, aborted := w.open.FollowBatch(b); aborted {
		w.index.AddAborted(e)
	}
	if h.BaseOffset >= w.next.ProducersEnd {
		w.table.Update(b)
	}
	if w.next.End = h.NextOffset(); segment.rewrite {
		w.pending = append(w.pending, b...)
	}
	if len(w.pending) < writeBytes {
		return nil
	}
	return w.flush()
}

func (w *writer) flush() (err error) {
	if w.file == nil {
		if w.file, err = w.fs.Create(format.LogPath(w.dir, w.index.Base)); err != nil {
			return err
		}
	}
	_, err = w.file.WriteAt(w.pending, w.index.Size-int64(len(w.pending)))
	w.pending = w.pending[:0]
	return err
}

// seal completes the current segment, unless it is empty, and begins the next.
func (w *writer) seal(segment *listedSegment) error {
	x := &w.index
	if x.Size == 0 {
		return nil
	}
	if segment.rewrite {
		if err := w.flush(); err != nil {
			return err
		}
		err := errors.Join(w.file.Sync(), w.file.Close())
		if w.file = nil; err != nil {
			return err
		}
	}
	x.MaybeAddTime()
	e := format.ManifestEntry{Base: x.Base, End: w.next.End, SealedInfo: x.Sealed()}
	if shared := &w.next.Shared; !segment.rewrite && len(segment.ranges) > 0 {
		shared.Closed, shared.Ranges = append(shared.Closed, e), append(shared.Ranges, segment.ranges...)
	} else {
		w.manifest = append(w.manifest, e)
	}
	contents := map[string][]byte{}
	if segment.rewrite || !segment.indexIntact || segment.Mark != x.Current {
		contents[format.FileName(x.Base, format.SuffixIndex)] = x.Offsets
		contents[format.FileName(x.Base, format.SuffixTime)] = x.Times
		if name := format.FileName(x.Base, format.SuffixTxn); len(x.Aborted) > 0 || w.has(name) {
			contents[name] = x.Aborted
		}
	}
	w.index = format.NewIndexBuilder(w.next.End)
	return w.writeFiles(contents)
}

// writeSmallFiles completes the State, and writes the files that belong to no segment.
func (w *writer) writeSmallFiles() error {
	next := &w.next
	next.Active, next.ProducersEnd = format.NewIndexBuilder(next.End), next.End
	contents := map[string][]byte{
		format.NameMetadata: format.EncodeMetadata(w.in.Config.TopicID),
		format.NameManifest: format.EncodeManifest(w.manifest),
	}
	if w.remote != nil {
		next.Remote, next.RemoteStart, next.EvictTo = w.remote.Number, w.remote.Start, w.state.EvictTo
		contents[format.RemoteName(next.Remote)] = w.remote.File()
	}
	next.Epochs = next.Epochs.From(next.Start)
	contents[format.NameEpochs] = next.Epochs.File()
	if w.has(format.NameProgress) || w.has(format.NamePurged) {
		kept := format.CompactionProgress{Compacted: w.progress.Compacted, Purged: w.progress.Purged}
		contents[format.NameProgress] = kept.Encode()
	}
	if ranges := w.givenUp(); len(ranges) > 0 {
		contents[format.NameGivenUp] = format.EncodeGivenUp(ranges)
	}
	table := producers.New(w.table.Limit)
	// A transaction without records is not open: its marker may be lost.
	w.table.Each(func(stored *producers.Producer) {
		p := *stored
		p.TxnFirstOffset, _ = w.open.Of(p.ID)
		table.Insert(p)
	})
	if table.Len() > 0 {
		next.SnapshotOffset = next.End
		contents[format.FileName(next.End, format.SuffixSnapshot)] = producers.EncodeSnapshot(table)
	}
	return w.writeFiles(contents)
}

func (w *writer) writeFiles(contents map[string][]byte) error {
	for _, name := range slices.Sorted(maps.Keys(contents)) {
		file, err := w.fs.Create(path.Join(w.dir, name))
		if err != nil {
			return err
		}
		_, err = file.WriteAt(contents[name], 0)
		if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// givenUp returns the ranges that the file lists after the salvage.
func (s *Salvage) givenUp() (ranges []format.OffsetRange) {
	if s.has(format.NameGivenUp) {
		ranges = format.ReadGivenUp(s.in.FS, s.in.Dir+"/"+format.NameGivenUp, &s.state)
	}
	for _, f := range s.Findings {
		if s.in.NeedsConfirmation && f.Base < f.Next && !f.Uploaded {
			ranges = append(ranges, format.OffsetRange{Base: f.Base, Next: f.Next})
		}
	}
	return ranges
}
