package fetch

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// limits are the limits of one response (KIP-74): the first partition that has data gets at least one batch,
// however large; all others get no more than what is left.
type limits struct {
	version   int16
	rack      string    // the client's rack, or ""
	listener  string    // through which the client is connected
	requested time.Time // when the fetch came
	maxBytes  int
	committed bool // isolation level read_committed: nothing above the last stable offset
}

// item is one partition of a fetch that is in progress.
type item struct {
	entry           *entry // its key never changes
	params                 // of the entry, when the fetch began
	env             *request.Env
	replica         *partition.Replica           // nil when the partition is not here; then code says why
	elsewhere       *partition.Leadership        // the leadership of a partition that is not here, nil: unknown
	known           *partition.Leadership        // of a replica, at the last read
	size            int                          // bytes that were readable at the last read
	behind          bool                         // there is data, in an older segment than the newest
	remoteFetch     *partitionlog.NotCachedError // set if the records await a remote fetch
	version         uint64                       // of the replica's changes, before the last read
	isAtEnd         bool                         // the last read found no records for the client
	isDelayed       bool                         // its tenant has exceeded its throughput
	spuriousWakeups uint8                        // wake-ups that brought no records
	result
}

// result is the part of a response about one partition.
type result struct {
	code          protocol.Code
	highWatermark protocol.Offset
	stable        protocol.Offset
	start         protocol.Offset
	divergesAt    protocol.LeaderEpoch // NoLeaderEpoch: the client's history is a prefix of ours
	divergesEnd   protocol.Offset
	region        partitionlog.Region // Length 0: no data; the result owns one reference to it
	aborted       []partitionlog.AbortedTransaction
	leader        *partition.Leadership // the current leader, nil: not reported (KIP-951)
	readReplica   *image.Broker         // the broker to read from, nil: this one (KIP-392)
	err           error                 // the cause of a storage error, for logging
}

// failed returns the result of a partition that cannot be read.
func failed(code protocol.Code) result {
	return result{
		code: code, highWatermark: protocol.NoOffset, stable: protocol.NoOffset, start: protocol.NoOffset,
		divergesAt: protocol.NoLeaderEpoch, divergesEnd: protocol.NoOffset,
	}
}

// urgent reports whether the client must get the partition at once, however little data there is. A read ends
// with its segment: a reader of an older one would otherwise wait at its end although there is more data.
func (i *item) urgent() bool { return i.behind || i.result.urgent() }

// urgent reports whether the client must get the result at once, with or without data.
func (r *result) urgent() bool {
	return !r.unknown() && !r.early() &&
		(r.code != protocol.None || r.divergesAt != protocol.NoLeaderEpoch || r.readReplica != nil)
}

// early reports whether the client asks for records that this replica is about to get.
func (r *result) early() bool { return r.code == protocol.OffsetNotAvailable }

// unknown reports whether the partition does not exist.
func (r *result) unknown() bool {
	return r.code == protocol.UnknownTopicOrPartition || r.code == protocol.UnknownTopicID
}

// release gives the region back, if there is one.
func (r *result) release() {
	if r.region.Length > 0 {
		r.region.Release()
		r.region = partitionlog.Region{}
	}
}

// maxReadTime is the time after which a fetch reads no further partition, as if it had reached its size
// limit. On a slow disk the client gets smaller responses, and its requests do not time out.
const maxReadTime = 500 * time.Millisecond

// readAll reads the partitions in order within the limits. It returns the number of bytes read, and whether
// any result must be sent immediately. The regions of an earlier read are released.
func readAll(items []item, l limits, readTime time.Duration) (bytes int, urgent bool) {
	left, oversize := l.maxBytes, true
	var begun time.Time
	if len(items) > 1 {
		begun = items[0].env.Now()
	}
	for i := range items {
		one := &items[i]
		one.release()
		one.read(l, left, oversize)
		if one.size > 0 {
			oversize = false
			left = max(0, left-one.size)
			bytes += one.size
			if i < len(items)-1 && one.env.Now().Sub(begun) >= readTime {
				left, urgent = 0, true
			}
		}
		urgent = urgent || one.urgent()
	}
	return bytes, urgent
}

// read reads the partition now: at most left bytes, or one batch if oversize allows it.
func (i *item) read(l limits, left int, oversize bool) {
	if view := i.inspect(l); view != nil && !i.isDelayed {
		i.readRegion(view, l, min(int(i.maxBytes), left), oversize)
	}
}

// measure estimates how many bytes are readable, without touching any file.
func (i *item) measure(l limits) {
	if view := i.inspect(l); view != nil && !i.isDelayed {
		i.size = min(i.available(view, l), max(1, int(i.maxBytes)))
	}
}

// available returns about how many bytes there are for the client, at least 1.
func (i *item) available(view *partitionlog.View, l limits) int {
	bytes := view.Available(i.offset)
	if l.committed {
		bytes = max(1, bytes-view.Available(i.stable))
	}
	return bytes
}

// inspect checks the partition and fills in the result except for the records. It returns the view to read
// them from, nil if there are none for this client.
func (i *item) inspect(l limits) *partitionlog.View {
	i.size, i.behind, i.isAtEnd, i.remoteFetch = 0, false, false, nil
	if i.replica == nil {
		i.result = failed(i.code)
		i.leader = i.elsewhere
		return nil
	}
	i.replica.NoteReader()
	i.version = i.replica.Changes().Version()
	view, leadership := i.replica.Observe()
	i.known = leadership
	if code := i.check(l, leadership, view); code != protocol.None {
		i.result = failed(codeForVersion(code, l.version))
		if code == protocol.NotLeaderOrFollower || code == protocol.FencedLeaderEpoch {
			i.leader = i.env.Leadership(i.replica.Group, i.replica)
		}
		return nil
	}
	return i.checkOffset(l, leadership, view)
}

// checkOffset validates the fetch offset of a partition that this node may serve, and selects the preferred
// read replica. It returns view if there are records to read, and nil otherwise.
func (i *item) checkOffset(l limits, leadership *partition.Leadership, view *partitionlog.View,
) *partitionlog.View {
	if i.ahead(l, leadership, view.End()) {
		i.result = failed(protocol.OffsetNotAvailable)
		i.highWatermark, i.stable = view.End(), view.LastStable() // the values when the wait begins
		return nil
	}
	i.result = result{
		highWatermark: view.End(), stable: view.LastStable(), start: view.Start(),
		divergesAt: protocol.NoLeaderEpoch, divergesEnd: protocol.NoOffset,
	}
	switch {
	case i.diverges(leadership, view):
		return nil
	case i.offset > i.replica.LogEnd(view):
		i.result = failed(protocol.OffsetOutOfRange)
		return nil
	}
	i.readReplica, i.isAtEnd = i.selectReadReplica(l, leadership), i.offset >= i.visibleEnd(l)
	if i.readReplica != nil || i.isAtEnd {
		return nil
	}
	i.behind = !i.isDelayed && view.Behind(i.offset, i.visibleEnd(l))
	return view
}

// visibleEnd returns the last stable offset under read_committed, and the high watermark otherwise.
func (i *item) visibleEnd(l limits) protocol.Offset {
	if l.committed {
		return i.stable
	}
	return i.highWatermark
}

// firstZstd is the first Fetch version whose clients can read zstd (KIP-110).
const firstZstd = 10

// check applies the rules for a consumer (KIP-320 for the epochs). The leader serves it, and so does a
// follower if the consumer may read there.
func (i *item) check(l limits, known *partition.Leadership, view *partitionlog.View) protocol.Code {
	if l.version < firstZstd && i.replica.Config().Compression == "zstd" {
		return protocol.UnsupportedCompressionType // As in Kafka, this precedes all other errors.
	}
	if i.replica.LacksDisk() {
		return codeForVersion(protocol.KafkaStorageError, l.version)
	}
	if code := checkEpoch(i.epoch, known.Epoch); code != protocol.None {
		return code
	}
	if view == nil || !known.Ready && !i.servesAsFollower(l, known) || i.replica.Restoring(view) ||
		i.env.Redirects(i.replica) {
		return protocol.NotLeaderOrFollower
	}
	if i.offset < view.Start() {
		return protocol.OffsetOutOfRange
	}
	return protocol.None
}

// checkEpoch compares the leader epoch a client knows with ours.
func checkEpoch(theirs, ours protocol.LeaderEpoch) protocol.Code {
	switch {
	case theirs == protocol.NoLeaderEpoch || theirs == ours:
		return protocol.None
	case theirs < ours:
		return protocol.FencedLeaderEpoch
	default:
		return protocol.UnknownLeaderEpoch
	}
}

// diverges finds out whether the client has records that our history does not have, if it sent the epoch of
// its last record (KIP-595). This comes before the comparison with the end of the log: a client that is ahead
// of a shorter history has to learn where to truncate, not that its offset does not exist.
func (i *item) diverges(leadership *partition.Leadership, view *partitionlog.View) bool {
	theirs := i.fetched
	if theirs == protocol.NoLeaderEpoch {
		return false
	}
	epoch, end := i.replica.EpochEnd(view, theirs, leadership.Epoch)
	if epoch == protocol.NoLeaderEpoch || end == protocol.NoOffset {
		i.result = failed(protocol.OffsetOutOfRange)
		return true
	}
	if epoch < theirs || end < i.offset {
		i.divergesAt, i.divergesEnd = epoch, end
		return true
	}
	return false
}

// readRegion takes a reference to the region of the segment that the client gets. Under read_committed it
// also looks up the aborted transactions in that region.
func (i *item) readRegion(view *partitionlog.View, l limits, most int, oversize bool) {
	if most <= 0 && !oversize {
		return
	}
	region, err := view.ReadRequested(l.requested, i.visibleEnd(l), i.offset, max(most, 0), oversize)
	var aborted []partitionlog.AbortedTransaction
	if err == nil && l.committed {
		if aborted, err = view.Aborted(i.offset, region); err != nil {
			region.Release()
		}
	}
	if remoteFetch, is := errors.AsType[*partitionlog.NotCachedError](err); is {
		i.remoteFetch, i.behind = remoteFetch, false
		return
	}
	if err != nil {
		i.result = failed(codeForVersion(codeOf(err), l.version))
		i.err = err
		return
	}
	// The omitted bytes count towards MinBytes, since waiting would not add them.
	i.region, i.size, i.aborted = region, int(region.Length+region.Omitted), aborted
}

// codeOf returns the code for a log that could not be read. Damage to our own data is a storage error: the
// client tries another leader instead of skipping records.
func codeOf(err error) protocol.Code {
	if answer, ok := errors.AsType[*protocol.Error](err); ok {
		return answer.Code
	}
	return protocol.KafkaStorageError
}

// codeForVersion replaces KAFKA_STORAGE_ERROR for clients before Fetch version 6, which do not know that code
// and would treat it as fatal.
func codeForVersion(code protocol.Code, version int16) protocol.Code {
	if code == protocol.KafkaStorageError && version <= 5 {
		return protocol.NotLeaderOrFollower
	}
	return code
}
