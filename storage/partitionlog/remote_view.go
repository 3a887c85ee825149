package partitionlog

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// Remote says what a log has in a bucket.
type Remote struct {
	Number   uint64 // of the last RemoteChange; 0: there was none
	Version  uint64 // of the cluster's metadata that it went by
	Restored bool   // the log began with the segments of another cluster
	// AdoptedEnd is the offset at which those segments end.
	AdoptedEnd protocol.Offset
	// FirstGroup is the Raft group that added the log's first remote segment, or 0. The log has never known
	// the segments of earlier groups.
	FirstGroup uint32
	// End is the offset before which everything is uploaded or deleted.
	End      protocol.Offset
	Segments []RemoteSegment // oldest first; not to be changed
	Bytes    int64
}

// Remote returns what the log has in a bucket.
func (v *View) Remote() Remote {
	t := v.remote
	if t == nil {
		return Remote{End: v.start}
	}
	return Remote{
		Number: t.Number, Version: t.version, Restored: t.restored, End: max(t.End, v.start),
		AdoptedEnd: t.adoptedEnd, FirstGroup: t.firstGroup, Segments: t.segments, Bytes: t.bytes,
	}
}

// TotalSize returns the bytes on the local disk, and those of the segments that only the bucket has whole.
func (v *View) TotalSize() int64 {
	size := v.Size()
	for _, segment := range v.coldSegments() {
		size += segment.Bytes
	}
	return size
}

// LocalStart returns the first offset that is on the local disk.
func (v *View) LocalStart() protocol.Offset { return v.start }

// tiered reports whether the log begins in a bucket.
func (v *View) tiered() bool {
	return v.remote != nil && v.remote.Start < v.start && v.remote.End >= v.start
}

// cold reports whether the record at offset is only in the bucket, so that reading it needs a remote fetch.
func (v *View) cold(offset protocol.Offset) bool {
	return offset < v.start && v.tiered() && offset >= v.remote.Start
}

// coldSegments returns the remote segments that begin below the local part.
func (v *View) coldSegments() []RemoteSegment {
	if !v.tiered() {
		return nil
	}
	t := v.remote
	n := t.reaching(v.start)
	if n < len(t.segments) && t.segments[n].Base < v.start {
		n++
	}
	return t.segments[:n]
}

// history returns the leader epochs of the whole log.
func (v *View) history() format.Epochs {
	if !v.tiered() {
		return v.epochs
	}
	var all format.Epochs
	for _, e := range v.remote.epochs {
		if e.Start < v.start {
			all = append(all, e)
		}
	}
	for _, e := range v.epochs {
		if e.Epoch > all.Latest() {
			all = append(all, e)
		}
	}
	return all
}

// Unsent returns about how many bytes are not uploaded, and how many closed segments they are in.
func (v *View) Unsent() (bytes int64, segments int) {
	from := v.Remote().End
	if from >= v.end {
		return 0, 0
	}
	return int64(v.Available(from)), len(v.segments) - 1 - v.find(from)
}

// Uploadable returns the end offset of the next upload, and false if there is nothing to upload. That is the
// end of the first closed segment that is not uploaded, once no transaction is open in it. If all is set, the
// upload may also end at the last stable offset, even in the active segment.
func (v *View) Uploadable(all bool) (to protocol.Offset, ok bool) {
	from := v.Remote().End
	stable := v.LastStable()
	if from >= stable {
		return 0, false
	}
	sp := v.span(v.find(from))
	if !all && (sp.active || sp.end > stable) {
		return 0, false
	}
	return min(sp.end, stable), true
}

// Evictable returns the start of the local part that local retention asks for at a time (milliseconds since
// the epoch), and false if nothing is due. It is the end of a remote segment. waits says that more would go
// if it were uploaded.
func (v *View) Evictable(now int64, c Config) (to protocol.Offset, ok, waits bool) {
	wanted := v.localExpired(now, c.LocalRetentionMs, c.LocalRetentionBytes, v.Size())
	waits = wanted > v.Remote().End
	if v.remote == nil {
		return 0, false, waits
	}
	if n := v.remote.reaching(wanted); n > 0 {
		to = v.remote.segments[n-1].End
	}
	return to, to > v.EvictionOffset(), waits
}
