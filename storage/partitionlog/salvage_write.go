package partitionlog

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
	"github.com/chronik-go/chronik/storage/vfs"
)

// salvageWriter is a running Salvage.Write. All its segments are closed, and an empty active one follows.
type salvageWriter struct {
	*Salvage
	fs  vfs.FS
	dir string

	next     state
	manifest []manifestEntry
	table    *producerTable
	open     openTransactions
	gapsSeen int
	marked   []protocol.Offset // the offsets of the new markers, ascending

	index   indexBuilder // of the current segment
	file    vfs.File
	pending []byte
}

const salvageWriteBytes = 1 << 20

var errUnstable = errors.New("the disk gave other data at the second read")

// Write durably writes the files that the salvaged log needs into the new directory dir. It returns the State
// of the log once they have replaced their namesakes, and the names of the other files that have to go.
func (s *Salvage) Write(ctx context.Context, fs vfs.FS, dir string) (_ State, obsolete []string, err error) {
	if err := vfs.MkdirAllSync(fs, dir); err != nil {
		return nil, nil, err
	}
	w := salvageWriter{Salvage: s, fs: fs, dir: dir, marked: slices.Sorted(maps.Keys(s.txns.markers))}
	w.next = state{
		start: s.start, first: s.state.first, end: s.state.first, epochs: s.state.epochs, snapshotOffset: protocol.NoOffset,
		shared: sharedState{topicID: s.in.Config.TopicID, name: path.Base(s.in.Dir)},
	}
	if w.table = newProducerTable(s.in.Config.MaxProducers); s.producers != nil {
		w.table, w.next.producersEnd = new(s.producers.Clone()), s.state.producersEnd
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
	if !w.next.valid() {
		panic(fmt.Sprintf("BUG: got the state %+v from a salvage, want a valid one", w.next))
	}
	return w.next.encode(), s.obsolete(), fs.SyncDir(dir)
}

func (s *Salvage) obsolete() []string {
	kept := map[protocol.Offset]bool{}
	for _, segment := range s.segments {
		kept[segment.base] = !segment.rewrite
	}
	return slices.DeleteFunc(slices.Clone(s.names), func(name string) bool {
		base, suffix, ours := parseName(name)
		ofSegment := slices.Contains(segmentSuffixes[:], suffix)
		return !s.foreign && (!ours || ofSegment && (kept[base] || base < s.state.first))
	})
}

func (w *salvageWriter) writeSegments(ctx context.Context) error {
	pass := salvageWalk{Salvage: w.Salvage, ctx: ctx, onBatch: w.copyBatch, onGap: w.fillGap}
	w.index = newIndexBuilder(w.next.end)
	for _, segment := range w.segments {
		err := pass.walk(segment)
		for _, m := range w.txns.abandoned {
			if err == nil && segment.end == openEnd {
				err = w.append(segment, m.build(w.next.end, w.epoch()))
			}
		}
		for _, record := range w.tombstones {
			if err == nil && segment.end == openEnd {
				place := batch.Options{BaseOffset: w.next.end, LeaderEpoch: w.epoch()}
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

func (w *salvageWriter) copyBatch(segment *salvageSegment, b batch.Batch, inPlace bool) error {
	if !inPlace && !segment.rewrite {
		return errUnstable
	}
	if w.txns.drops(b) {
		b = batch.Filler(b.BaseOffset(), b.LastOffset(), b.LeaderEpoch())
	}
	return w.append(segment, b)
}

// epoch returns the leader epoch for a new batch at the end.
func (w *salvageWriter) epoch() protocol.LeaderEpoch {
	return max(0, w.next.epochs.at(max(w.next.end, w.state.start)))
}

func (w *salvageWriter) fillGap(segment *salvageSegment, g salvageGap) error {
	if w.gapsSeen == len(w.gaps) || w.gaps[w.gapsSeen] != g {
		return errUnstable
	}
	w.gapsSeen++
	unknown := g.next > w.next.producersEnd
	for at := g.base; at < g.next; at = w.next.end {
		next := min(g.next, at+math.MaxInt32)
		for _, e := range w.next.epochs {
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
		w.table.removeIf(func(p *producer) bool { return p.txnFirstOffset == protocol.NoOffset })
	}
	return nil
}

func (w *salvageWriter) append(segment *salvageSegment, b batch.Batch) error {
	h := b.Header()
	if segment.rewrite && (!w.index.fits(h.LastOffset) || w.index.size+int64(len(b)) > maxSegmentBytes) {
		if err := w.seal(segment); err != nil {
			return err
		}
	}
	if h.BaseOffset >= w.state.end && h.LeaderEpoch > w.next.epochs.latest() {
		w.next.epochs = w.next.epochs.with(h.LeaderEpoch, h.BaseOffset)
	}
	w.index.addHeader(&h, w.in.Config.IndexIntervalBytes)
	if e, aborted := w.open.followBatch(b); aborted {
		w.index.addAborted(e)
	}
	if h.BaseOffset >= w.next.producersEnd {
		w.table.Update(b)
	}
	if w.next.end = h.NextOffset(); segment.rewrite {
		w.pending = append(w.pending, b...)
	}
	if len(w.pending) < salvageWriteBytes {
		return nil
	}
	return w.flush()
}

func (w *salvageWriter) flush() (err error) {
	if w.file == nil {
		if w.file, err = w.fs.Create(path.Join(w.dir, fileName(w.index.base, suffixLog))); err != nil {
			return err
		}
	}
	_, err = w.file.WriteAt(w.pending, w.index.size-int64(len(w.pending)))
	w.pending = w.pending[:0]
	return err
}

// seal completes the current segment, unless it is empty, and begins the next.
func (w *salvageWriter) seal(segment *salvageSegment) error {
	x := &w.index
	if x.size == 0 {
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
	x.maybeAddTime()
	e := manifestEntry{x.base, w.next.end, x.sealed()}
	if shared := &w.next.shared; !segment.rewrite && len(segment.ranges) > 0 {
		shared.closed, shared.ranges = append(shared.closed, e), append(shared.ranges, segment.ranges...)
	} else {
		w.manifest = append(w.manifest, e)
	}
	contents := map[string][]byte{}
	if segment.rewrite || !segment.indexIntact || segment.mark != x.current {
		contents[fileName(x.base, suffixIndex)], contents[fileName(x.base, suffixTime)] = x.offsets, x.times
		if name := fileName(x.base, suffixTxn); len(x.aborted) > 0 || w.has(name) {
			contents[name] = x.aborted
		}
	}
	w.index = newIndexBuilder(w.next.end)
	return w.writeFiles(contents)
}

// writeSmallFiles completes the State, and writes the files that belong to no segment.
func (w *salvageWriter) writeSmallFiles() error {
	next := &w.next
	next.active, next.producersEnd = newIndexBuilder(next.end), next.end
	contents := map[string][]byte{
		nameMetadata: formatMetadata(w.in.Config.TopicID), nameManifest: encodeManifest(w.manifest),
	}
	if w.remote != nil {
		next.remote, next.remoteStart, next.evictTo = w.remote.number, w.remote.start, w.state.evictTo
		contents[remoteName(next.remote)] = w.remote.file()
	}
	next.epochs = next.epochs.from(next.start)
	contents[nameEpochs] = next.epochs.format()
	if w.has(nameProgress) || w.has(namePurged) {
		kept := compactionProgress{compacted: w.progress.compacted, purged: w.progress.purged}
		contents[nameProgress] = kept.encode()
	}
	if ranges := w.givenUp(); len(ranges) > 0 {
		contents[nameGivenUp] = encodeGivenUp(ranges)
	}
	table := newProducerTable(w.table.limit)
	w.table.each(func(stored *producer) { // A transaction without records is not open: its marker may be lost.
		p := *stored
		p.txnFirstOffset, _ = w.open.of(p.id)
		table.insert(p)
	})
	if table.Len() > 0 {
		next.snapshotOffset, contents[fileName(next.end, suffixSnapshot)] = next.end, encodeSnapshot(table)
	}
	return w.writeFiles(contents)
}

func (w *salvageWriter) writeFiles(contents map[string][]byte) error {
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
func (s *Salvage) givenUp() (ranges []offsetRange) {
	if s.has(nameGivenUp) {
		ranges = readGivenUp(s.in.FS, s.in.Dir+"/"+nameGivenUp, offsetRange{s.state.start, s.state.end})
	}
	for _, f := range s.Findings {
		if s.in.NeedsConfirmation && f.Base < f.Next && !f.Uploaded {
			ranges = append(ranges, offsetRange{f.Base, f.Next})
		}
	}
	return ranges
}
