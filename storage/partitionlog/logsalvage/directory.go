package logsalvage

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
	"github.com/chronik-go/chronik/storage/vfs"
)

// readDirectory reads the small files of the log and lists its segments.
func (s *Salvage) readDirectory() (err error) {
	id, unreadable := partitionlog.TopicIDOf(s.in.FS, s.in.Dir)
	s.check(unreadable)
	s.foreign = unreadable == nil && !similarIDs(id, s.in.Config.TopicID)
	if err := s.Settle(s.in.FS); err != nil {
		return err
	}
	if s.names, err = s.in.FS.List(s.in.Dir); err != nil && !vfs.IsNotExist(err) {
		return err
	}
	id, _ = partitionlog.TopicIDOf(s.in.FS, s.in.Dir) // Settle may have replaced the directory.
	if s.in.State != nil && !s.state.Shared.NoDirectory && id != s.in.Config.TopicID {
		s.harmless(format.NameMetadata, "it is missing, damaged or that of another topic")
	}
	// leader-epoch-checkpoint is not checked: it is only for Kafka's tools, and a power failure may tear it.
	if !s.readOptional(format.NameProgress, format.MaxProgressBytes, func(data []byte) (err error) {
		s.progress, err = format.ParseProgress(data)
		return err
	}) {
		s.progress = format.CompactionProgress{Purged: s.state.End}
	} else if s.has(format.NamePurged) && !s.has(format.NameProgress) {
		s.harmless(format.NameProgress, "it is missing")
		s.progress = format.CompactionProgress{Purged: s.state.End}
	}
	var manifest []format.ManifestEntry
	s.readOptional(format.NameManifest, format.MaxManifestBytes, func(data []byte) (err error) {
		manifest, err = format.ParseManifest(data)
		return err
	})
	s.in.Tail.Stale = s.in.Tail.Stale || s.in.State == nil && s.has(format.NameEpochs)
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
	return partitionlog.Settle(fs, s.in.Dir, s.in.Config, s.in.State)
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
		if number, found, _ := format.ParseName(name); found == suffix && !s.foreign {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

func (s *Salvage) fileBytes(base protocol.Offset) int64 {
	info, err := s.in.FS.Stat(format.LogPath(s.in.Dir, base))
	if err != nil || s.foreign {
		return 0
	}
	return info.Size
}

// listSegments divides the offsets into segments. The last one has what follows the checkpoint. If that is
// stale, the manifest and the files may know more than it.
func (s *Salvage) listSegments(manifest []format.ManifestEntry) {
	stale, active := s.in.Tail.Stale, &s.state.Active
	known := map[protocol.Offset]*listedSegment{}
	for _, e := range s.state.Shared.Closed {
		known[e.Base] = &listedSegment{ManifestEntry: e, ranges: s.state.Shared.Between(e.Base, e.End)}
	}
	bases := append(s.numbered(format.SuffixLog), active.Base)
	if active.Size > 0 {
		e := format.ManifestEntry{Base: active.Base, End: s.state.End}
		e.Size, e.Mark = active.Size, active.Current
		e.Known = !stale || s.fileBytes(e.Base) <= e.Size
		known[e.Base] = &listedSegment{ManifestEntry: e, ranges: s.state.Shared.Between(e.Base, e.End)}
	}
	for _, e := range manifest {
		if stale || known[e.Base] == nil && e.End <= active.Base {
			known[e.Base] = &listedSegment{ManifestEntry: e}
		}
	}
	bases = append(slices.AppendSeq(bases, maps.Keys(known)), openEnd)
	slices.Sort(bases)
	for base := s.state.First; base != openEnd; base = s.segments[len(s.segments)-1].End {
		segment := cmp.Or(known[base], new(listedSegment))
		segment.Base, segment.fileBytes = base, s.fileBytes(base)
		if !stale && base >= s.state.End {
			segment.End, segment.fileBytes = openEnd, 0
		} else if !segment.Known {
			next, _ := slices.BinarySearch(bases, base+1)
			segment.End = bases[next]
		}
		s.readHole(segment)
		s.segments = append(s.segments, segment)
	}
}

// readHole reads <base>.erased. If its batch is damaged, a repair may have put that into the segment again.
func (s *Salvage) readHole(segment *listedSegment) {
	data := s.read(format.FileName(segment.Base, format.SuffixErased), format.MaxSegmentBytes)
	hole := format.ParseErasure(data, int64(len(data)))
	if hole == nil {
		return
	}
	rest := data[format.ErasedHeaderBytes:min(int64(len(data)), format.ErasedHeaderBytes+hole.RestBytes)]
	if len(rest) > 0 && hole.IsRest(rest) {
		segment.rest = rest
	} else {
		hole.End = hole.Cut
	}
	s.start = max(s.start, hole.Start)
	segment.hole, segment.rewrite, s.state.Start = hole, true, s.start
}

// checkIndexes compares the index files of a segment with their checksums, and notes the aborted
// transactions. The other two indexes are written lazily, so they may be short.
func (s *Salvage) checkIndexes(segment *listedSegment) {
	if !segment.Known && segment.Base != s.state.Active.Base && segment.Base < s.state.End {
		s.txns.knownFrom = segment.End
	}
	segment.indexIntact = segment.Known
	for _, index := range segment.Mark.Files() {
		name := format.FileName(segment.Base, index.Suffix)
		data := s.read(name, format.MaxSegmentBytes)
		intact := index.Begins(data)
		segment.indexIntact = segment.indexIntact && intact
		if !intact && (len(data) >= index.Size || data == nil && s.has(name) || index.Suffix == format.SuffixTxn) {
			s.harmless(name, reasonDerived)
		}
		if index.Suffix == format.SuffixTxn && intact {
			s.txns.addAborted(data[:index.Size])
		} else if index.Suffix == format.SuffixTxn {
			s.txns.knownFrom = segment.End
		}
	}
}

func (s *Salvage) readProducers() {
	var err error
	limit, name := s.in.Config.MaxProducers, format.FileName(s.state.SnapshotOffset, format.SuffixSnapshot)
	if s.state.SnapshotOffset == protocol.NoOffset {
		s.producers, err = producers.ParseInline(s.state.Shared.Producers, limit)
	} else {
		s.producers, err = producers.ParseSnapshot(s.read(name, producers.MaxSnapshotBytes), limit)
	}
	if err != nil {
		s.harmless(name, "the producer table is missing or damaged, and follows from the records")
		return
	}
	s.producers.Each(func(p *producers.Producer) { s.MaxProducerID = max(s.MaxProducerID, p.ID) })
}

// readRemote reads the table of remote segments. A later table replaces a lost one, and else the bucket does.
func (s *Salvage) readRemote() error {
	wanted := s.state.Remote
	if wanted == 0 && !s.in.Tail.Stale {
		return nil
	}
	for _, number := range s.numbered(format.SuffixRemote) {
		data := s.read(format.RemoteName(uint64(number)), partitionlog.MaxRemoteBytes)
		table := partitionlog.ParseRemoteFile(data)
		if table != nil && (table.Number == wanted || table.Number > wanted && s.in.Tail.Stale) {
			s.remote = table.From(s.state.RemoteStart)
		}
	}
	if s.remote != nil || wanted == 0 {
		return nil
	}
	var uploaded []partitionlog.RemoteSegment
	if s.in.ListBucket != nil && !s.in.IgnoreBucket {
		listed, err := s.in.ListBucket()
		if err != nil {
			return fmt.Errorf("%s is damaged, and the bucket cannot replace it: %w", format.RemoteName(wanted), err)
		}
		uploaded = slices.DeleteFunc(listed, func(r partitionlog.RemoteSegment) bool {
			return r.End <= s.state.RemoteStart || r.End > s.state.End
		})
	}
	f := Finding{
		File:   path.Join(s.in.Dir, format.RemoteName(wanted)),
		Reason: "the table of remote segments is missing or damaged",
	}
	s.remote = partitionlog.RecoverRemoteTable(wanted, uploaded, s.state.RemoteStart, s.state.Start)
	if kept := min(s.remote.Start, s.state.Start); s.state.RemoteStart < kept {
		f.Base, f.Next = s.state.RemoteStart, kept
	}
	s.add(f)
	return nil
}

// Describes reports whether a State that does not name its directory agrees with the files in dir.
func Describes(checkpoint partitionlog.State, fs vfs.FS, dir string) bool {
	s, err := format.DecodeState(checkpoint)
	if err != nil || s.Shared.Used() {
		return false
	}
	if s.Active.Size == 0 {
		text, _ := vfs.ReadFile(fs, path.Join(dir, format.NameEpochs), format.MaxEpochsFileBytes)
		return bytes.Equal(text, s.Epochs.File())
	}
	file, err := fs.Open(format.LogPath(dir, s.Active.Base))
	if err != nil {
		return false
	}
	defer file.Close()
	first := make(batch.Batch, batch.HeaderSize)
	_, _ = file.ReadAt(first, 0) // Zeros do not agree.
	size, err := file.Size()
	return err == nil && size == s.Active.Size && first.MaxTimestamp() == s.Active.FirstTimestamp
}

// Traces reports whether the files in dir show that their log is compacted, and that it is tiered.
func Traces(fs vfs.FS, dir string) (compacted, tiered bool) {
	var s Salvage
	s.names, _ = fs.List(dir) // A missing directory shows neither.
	return s.has(format.NameProgress), len(s.numbered(format.SuffixRemote)) > 0
}
