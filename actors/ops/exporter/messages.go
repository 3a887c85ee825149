package exporter

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// Position is an offset in a partition.
type Position struct {
	Topic     image.TopicID
	Partition int32
	Offset    protocol.Offset
	// ShareGroup, if it is set, replaces Offset by the start offset of that group, which only the leader knows.
	ShareGroup string
}

// Backlog describes the records of a partition from a Position on.
type Backlog struct {
	End protocol.Offset // NoOffset: the partition is not led here
	// Since is the timestamp of the first such record in Unix milliseconds, or notKnown or upToDate.
	Since int64
	// Lag is the number of offsets that are still in the log and have yet to be consumed, or notKnown.
	Lag int64
	// ShareStart is the start offset of Position.ShareGroup, or NoOffset.
	ShareStart protocol.Offset
}

// unknownBacklog is the backlog of a partition whose leader has not answered.
var unknownBacklog = Backlog{
	End: protocol.NoOffset, Since: notKnown, Lag: notKnown, ShareStart: protocol.NoOffset,
}

// Values of Since that are no times.
const (
	notKnown int64 = -1 // it has no timestamp, or could not be read in time
	upToDate int64 = -2 // there is no record
)

// Locate requests the backlogs of partitions that this node leads. The reply is Located.
type Locate struct {
	Positions []Position
	SkipTimes bool // no timestamp is looked up, so the disk is not read
	ReplyTo   kit.Address
}

// Refuse replies with err when the actor cannot process the request.
func (m Locate) Refuse(err error) { m.ReplyTo.Tell(Located{Err: err}) }

// Located is the reply to Locate. It has one Backlog for each position, in the same order.
type Located struct {
	Backlogs []Backlog
	Err      error
}

// IsReply implements kit.Reply.
func (Located) IsReply() {}

// more makes the actor continue with the queued queries.
type more struct{}
