package partitionlog

import (
	"github.com/chronik-go/chronik/protocol"
)

// beyondAll is an offset that no log reaches.
const beyondAll = protocol.Offset(1 << 61)

// HaveAll is Have for a replica without disk space. It requests a transfer without batches, whose first chunk
// goes to FollowStart.
func (l *Log) HaveAll() []byte {
	h := have{topicID: l.config.TopicID, end: beyondAll, epoch: protocol.NoLeaderEpoch}
	return h.encode()
}

// FollowStart deletes the records that the sender of a snapshot has deleted or evicted, as its first chunk
// shows. The end of the log stays where it is. The errors are those of Restore.
func (l *Log) FollowStart(chunk []byte) (senderEnd protocol.Offset, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	kind, body, err := openChunk(chunk)
	if err != nil {
		return 0, err
	}
	if !isHeader(kind) {
		return 0, snapshotError("it begins with a chunk of kind %d", kind)
	}
	h, err := l.checkHeader(kind, body)
	if err != nil {
		return 0, err
	}
	if h.remote != nil && max(h.remote.Start, h.remote.adoptedEnd) <= l.end {
		l.remote = l.remote.newer(h.remote.upTo(l.end))
	}
	if err := l.advanceStart(min(h.deletedBelow(), l.end)); err != nil {
		return 0, err
	}
	return h.end, l.evict(h.start)
}
