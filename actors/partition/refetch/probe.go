package refetch

import (
	"encoding/binary"
	"errors"
	"strings"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	// probeBytes bounds the answer to one read of a probe, which needs only headers.
	probeBytes = 64 << 10
	// probeSkip is the inverse of the share of the remaining offsets that a probe skips after one that cannot be
	// read. A refusal does not say where the damage ends, and a call for each offset could take too long.
	probeSkip = 8
)

// probe finds the holding of a replica that does not know versionRecords, by reading its batches. It first
// reads the last offset of the range, to learn whether the log is behind, and then goes through the range.
type probe struct {
	from, next protocol.Offset // the rest of the range
	knowsEnd   bool
	holding
}

// followUp returns the next read for a node that has given an answer to a question of versionRecords, or nil
// if the answer is final. It is then like that of a node that knows the question.
func followUp(question request, answered *answer) *request {
	p := answered.probe
	switch {
	case p == nil && !errors.Is(answered.err, link.ErrTooOld):
		return nil
	case p == nil:
		p = &probe{from: question.Offset, next: question.Offset + protocol.Offset(question.Bytes)}
		answered.probe = p
	case !p.take(answered.body, answered.err):
		return nil
	case p.HasRecords || p.from >= p.next:
		answered.body, answered.err = binary.Append(nil, binary.BigEndian, p.holding)
		return nil
	}
	read := request{version, question.Topic, question.Partition, p.from, probeBytes}
	if !p.knowsEnd {
		read.Offset = p.next - 1
	}
	return &read
}

// take notes the result of a read. It returns false for an error that says nothing about the records.
func (p *probe) take(batches []byte, err error) bool {
	refusal, _ := errors.AsType[link.RemoteError](err)
	says := func(text string) bool { return strings.Contains(refusal.Text, text) }
	isOutside := says(partitionlog.ErrOffsetOutOfRange.Error()) || err == nil && len(batches) == 0
	isTooLarge := says(errTooLarge.Error())
	switch {
	case err != nil && !isOutside && !isTooLarge && !says("is damaged at position"):
		return false
	case !p.knowsEnd:
		p.knowsEnd, p.IsBehind = true, isOutside
	case isTooLarge:
		p.HasRecords = true
	default:
		p.advance(batches)
	}
	return true
}

// advance goes past fillers and markers, or skips some offsets if there is no batch.
func (p *probe) advance(batches []byte) {
	from := p.from
	for h, ok := batch.PeekHeader(batches); ok && !p.HasRecords; h, ok = batch.PeekHeader(batches) {
		p.HasRecords = h.BaseOffset < p.next && h.Count > 0 && !h.IsControl()
		p.from, batches = h.NextOffset(), batches[min(int(h.Size), len(batches)):]
	}
	if p.from <= from {
		p.from = from + max(1, (p.next-from)/probeSkip)
	}
}
