package partitionlog

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// readDirectory reads the small files of the log and lists its segments.
func (s *Salvage) readDirectory() (err error) {
	id, unreadable := TopicIDOf(s.in.FS, s.in.Dir)
	s.check(unreadable)
	s.foreign = unreadable == nil && !similarIDs(id, s.in.Config.TopicID)
	if err := s.Settle(s.in.FS); err != nil {
		return err
	}
	if s.names, err = s.in.FS.List(s.in.Dir); err != nil && !vfs.IsNotExist(err) {
		return err
	}
	id, _ = TopicIDOf(s.in.FS, s.in.Dir) // Settle may have replaced the directory.
	if s.in.State != nil && !s.state.shared.noDirectory && id != s.in.Config.TopicID {
		s.harmless(nameMetadata, "it is missing, damaged or that of another topic")
	}
	// leader-epoch-checkpoint is not checked: it is only for Kafka's tools, and a power failure may tear it.
	if !s.readOptional(nameProgress, maxProgressBytes, func(data []byte) (err error) {
		s.progress, err = parseProgress(data)
		return err
	}) {
		s.progress = compactionProgress{purged: s.state.end}
	} else if s.has(namePurged) && !s.has(nameProgress) {
		s.harmless(nameProgress, "it is missing")
		s.progress = compactionProgress{purged: s.state.end}
	}
	var manifest []manifestEntry
	s.readOptional(nameManifest, maxManifestBytes, func(data []byte) (err error) {
		manifest, err = parseManifest(data)
		return err
	})
	s.in.Tail.Stale = s.in.Tail.Stale || s.in.State == nil && s.has(nameEpochs)
	s.listSegments(manifest)
	s.readProducers()
	return s.readRemote()
}

// similarIDs tells a damaged topic id from that of another topic, which differs in nearly all bytes.
func similarIDs(a, b [16]byte) bool {
	equal := 0
	for i := range a {
		if a[i] == b[i] {
			equal++
		}
	}
	return equal >= len(a)/2
}

// Settle calls partitionlog.Settle. The result of Write is meant for the directory after that.
func (s *Salvage) Settle(fs vfs.FS) error {
	if s.in.State == nil || s.foreign {
		return nil
	}
	return Settle(fs, s.in.Dir, s.in.Config, s.in.State)
}

func (s *Salvage) has(name string) bool {
	_, found := slices.BinarySearch(s.names, name)
	return found && !s.foreign
}

// read returns the content of a file, or nil if it cannot be read.
func (s *Salvage) read(name string, limit int64) []byte {
	if !s.has(name) {
		return nil
	}
	data, err := vfs.ReadFile(s.in.FS, path.Join(s.in.Dir, name), limit)
	s.check(err)
	return data
}

const reasonDerived = "it is damaged, and follows from the records"

// readOptional parses a file that a log need not have, and returns false if it is damaged.
func (s *Salvage) readOptional(name string, limit int64, parse func([]byte) error) bool {
	if s.has(name) && parse(s.read(name, limit)) != nil {
		s.harmless(name, reasonDerived)
		return false
	}
	return true
}

// numbered returns the numbers in the names of the files with a suffix, ascending.
func (s *Salvage) numbered(suffix string) (numbers []protocol.Offset) {
	for _, name := range s.names {
		if number, found, _ := parseName(name); found == suffix && !s.foreign {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

func (s *Salvage) fileBytes(base protocol.Offset) int64 {
	info, err := s.in.FS.Stat(path.Join(s.in.Dir, fileName(base, suffixLog)))
	if err != nil || s.foreign {
		return 0
	}
	return info.Size
}

// listSegments divides the offsets into segments. The last one has what follows the checkpoint. If that is
// stale, the manifest and the files may know more than it.
func (s *Salvage) listSegments(manifest []manifestEntry) {
	stale, active := s.in.Tail.Stale, &s.state.active
	known := map[protocol.Offset]*salvageSegment{}
	for _, e := range s.state.shared.closed {
		known[e.base] = &salvageSegment{manifestEntry: e, ranges: s.state.shared.between(e.base, e.end)}
	}
	bases := append(s.numbered(suffixLog), active.base)
	if active.size > 0 {
		e := manifestEntry{active.base, s.state.end, sealedInfo{size: active.size, mark: active.current}}
		e.known = !stale || s.fileBytes(e.base) <= e.size
		known[e.base] = &salvageSegment{manifestEntry: e, ranges: s.state.shared.between(e.base, e.end)}
	}
	for _, e := range manifest {
		if stale || known[e.base] == nil && e.end <= active.base {
			known[e.base] = &salvageSegment{manifestEntry: e}
		}
	}
	bases = append(slices.AppendSeq(bases, maps.Keys(known)), openEnd)
	slices.Sort(bases)
	for base := s.state.first; base != openEnd; base = s.segments[len(s.segments)-1].end {
		segment := cmp.Or(known[base], new(salvageSegment))
		segment.base, segment.fileBytes = base, s.fileBytes(base)
		if !stale && base >= s.state.end {
			segment.end, segment.fileBytes = openEnd, 0
		} else if !segment.known {
			next, _ := slices.BinarySearch(bases, base+1)
			segment.end = bases[next]
		}
		s.readHole(segment)
		s.segments = append(s.segments, segment)
	}
}

// readHole reads <base>.erased. If its batch is damaged, a repair may have put that into the segment again.
func (s *Salvage) readHole(segment *salvageSegment) {
	data := s.read(fileName(segment.base, suffixErased), maxSegmentBytes)
	hole := parseErasure(data, int64(len(data)))
	if hole == nil {
		return
	}
	rest := data[erasedHeaderBytes:min(int64(len(data)), erasedHeaderBytes+hole.restBytes)]
	if len(rest) > 0 && hole.isRest(rest) {
		segment.rest = rest
	} else {
		hole.end = hole.cut
	}
	s.start = max(s.start, hole.start)
	segment.hole, segment.rewrite, s.state.start = hole, true, s.start
}

// checkIndexes compares the index files of a segment with their checksums, and notes the aborted
// transactions. The other two indexes are written lazily, so they may be short.
func (s *Salvage) checkIndexes(segment *salvageSegment) {
	if !segment.known && segment.base != s.state.active.base && segment.base < s.state.end {
		s.txns.knownFrom = segment.end
	}
	segment.indexIntact = segment.known
	for _, index := range segment.mark.files() {
		name := fileName(segment.base, index.suffix)
		data := s.read(name, maxSegmentBytes)
		intact := index.begins(data)
		segment.indexIntact = segment.indexIntact && intact
		if !intact && (len(data) >= index.size || data == nil && s.has(name) || index.suffix == suffixTxn) {
			s.harmless(name, reasonDerived)
		}
		if index.suffix == suffixTxn && intact {
			s.txns.addAborted(data[:index.size])
		} else if index.suffix == suffixTxn {
			s.txns.knownFrom = segment.end
		}
	}
}

func (s *Salvage) readProducers() {
	var err error
	limit, name := s.in.Config.MaxProducers, fileName(s.state.snapshotOffset, suffixSnapshot)
	if s.state.snapshotOffset == protocol.NoOffset {
		s.producers, err = parseInlineProducers(s.state.shared.producers, limit)
	} else {
		s.producers, err = parseSnapshot(s.read(name, maxSnapshotBytes), limit)
	}
	if err != nil {
		s.harmless(name, "the producer table is missing or damaged, and follows from the records")
		return
	}
	s.producers.each(func(p *producer) { s.MaxProducerID = max(s.MaxProducerID, p.id) })
}

// readRemote reads the table of remote segments. A later table replaces a lost one, and else the bucket does.
func (s *Salvage) readRemote() error {
	wanted := s.state.remote
	if wanted == 0 && !s.in.Tail.Stale {
		return nil
	}
	for _, number := range s.numbered(suffixRemote) {
		table := parseRemoteFile(s.read(remoteName(uint64(number)), maxRemoteBytes))
		if table != nil && (table.number == wanted || table.number > wanted && s.in.Tail.Stale) {
			s.remote = table.from(s.state.remoteStart)
		}
	}
	if s.remote != nil || wanted == 0 {
		return nil
	}
	var uploaded []RemoteSegment
	if s.in.ListBucket != nil && !s.in.IgnoreBucket {
		listed, err := s.in.ListBucket()
		if err != nil {
			return fmt.Errorf("%s is damaged, and the bucket cannot replace it: %w", remoteName(wanted), err)
		}
		uploaded = slices.DeleteFunc(listed, func(r RemoteSegment) bool {
			return r.End <= s.state.remoteStart || r.End > s.state.end
		})
	}
	f := SalvageFinding{
		File: path.Join(s.in.Dir, remoteName(wanted)), Reason: "the table of remote segments is missing or damaged",
	}
	s.remote = recoverRemoteTable(wanted, uploaded, s.state.remoteStart, s.state.start)
	if kept := min(s.remote.start, s.state.start); s.state.remoteStart < kept {
		f.Base, f.Next = s.state.remoteStart, kept
	}
	s.add(f)
	return nil
}

// Describes reports whether a State that does not name its directory agrees with the files in dir.
func Describes(checkpoint State, fs vfs.FS, dir string) bool {
	s, err := decodeState(checkpoint)
	if err != nil || s.shared.used() {
		return false
	}
	if s.active.size == 0 {
		text, _ := vfs.ReadFile(fs, path.Join(dir, nameEpochs), maxEpochsFileBytes)
		return bytes.Equal(text, s.epochs.format())
	}
	file, err := fs.Open(path.Join(dir, fileName(s.active.base, suffixLog)))
	if err != nil {
		return false
	}
	defer file.Close()
	first := make(batch.Batch, batch.HeaderSize)
	_, _ = file.ReadAt(first, 0) // Zeros do not agree.
	size, err := file.Size()
	return err == nil && size == s.active.size && first.MaxTimestamp() == s.active.firstTimestamp
}

// Traces reports whether the files in dir show that their log is compacted, and that it is tiered.
func Traces(fs vfs.FS, dir string) (compacted, tiered bool) {
	var s Salvage
	s.names, _ = fs.List(dir) // A missing directory shows neither.
	return s.has(nameProgress), len(s.numbered(suffixRemote)) > 0
}
