package wire

import (
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/wal"
)

// Kind is the type of an Item. Its values are part of the wire format.
type Kind uint8

// The kinds of items. The package comment has their encodings.
const (
	Greet Kind = iota + 1
	Welcome
	Refuse
	Join
	Raft
	Ping
	Pong
	Call
	Return
	Notice
	Request
	Chunk
	Mark
	Sealed
)

// FlagPositions is the bit in the Number of a Greet by which a node announces that it tracks WAL positions.
const FlagPositions = 1 << 62

// Release counts the releases, this program included. Nodes connect only if theirs differ by one at most.
const Release = 6

// The layout of the Number of a Greet and of a Welcome. Nothing here reads the bits of greetFlags and
// welcomeFlags, but release 0.5.0 expects them.
const (
	greetFlags, welcomeFlags = 1<<61 | 1<<60, 1 << 62

	releaseShift = 52
	targetBits   = 20
	targetMask   = 1<<targetBits - 1
)

// GreetNumber returns the Number of a Greet to the node target. It grows with attempt.
func GreetNumber(attempt uint64, target int32) uint64 {
	return greetFlags | Release<<releaseShift | attempt<<targetBits | uint64(target)&targetMask
}

// WelcomeNumber returns the Number of a Welcome, which identifies a session.
func WelcomeNumber(session uint64) uint64 { return welcomeFlags | Release<<releaseShift | session }

// ReleaseOf returns the Release in the Number of a Greet or a Welcome. It is 0 up to release 0.5.0.
func ReleaseOf(number uint64) int { return int(uint8(number >> releaseShift)) }

// Misdirected reports whether the Number of a Greet shows that it is not meant for the node receiver.
func Misdirected(number uint64, receiver int32) bool {
	return number&targetMask != uint64(receiver)&targetMask
}

// Unfold returns the items that encode a Greet. A Greet with a WAL position, which belongs to the directory
// named in Text, takes three items. A Greet with a Body is a discovery request, and takes two.
func Unfold(greet Item) []Item {
	if len(greet.Body) > 0 {
		return []Item{{Kind: Greet, Hello: greet.Hello}, {Kind: Chunk, Body: greet.Body}}
	}
	if greet.Mark.Starts == 0 {
		return []Item{greet}
	}
	about := Item{Kind: Greet, Hello: &Hello{Directory: greet.Text, State: Member}}
	return []Item{greet, about, {Kind: Mark, Mark: greet.Mark}}
}

// Fold is the reverse of Unfold, and reports whether the items are those of a Greet.
func Fold(items []Item) (greet Item, is bool) {
	if len(items) == 0 || items[0].Kind != Greet {
		return Item{}, false
	}
	greet = items[0]
	if len(items) == 2 && items[1].Kind == Chunk {
		greet.Body = items[1].Body
		return greet, len(greet.Body) > 0
	}
	if len(items) == 3 && items[1].Kind == Greet && items[2].Kind == Mark {
		greet.Text, greet.Mark = items[1].Hello.Directory, items[2].Mark
		return greet, true
	}
	return greet, len(items) == 1
}

// Item is one message of the peer protocol; a frame holds several. Kind determines which fields are used; see
// the package comment.
type Item struct {
	Kind    Kind
	Failed  bool // of Return: Text says why there is no result
	Service uint8
	Group   wal.GroupID
	Number  uint64
	Timeout time.Duration // rounded up to milliseconds
	Message *raftpb.Message
	Hello   *Hello
	Mark    datadir.Mark
	Text    string
	Body    []byte
}

// Large is the size above which the body of a call or of its answer is not sent with the small messages,
// all of which would wait for its end.
const Large = 64 << 10

// Limits of a frame and of its parts. A frame beyond them is damaged or not from us.
const (
	MaxFrame = 128 << 20
	maxHeads = 8 << 20
	maxText  = 64 << 10

	// MaxBody is the largest body that is sure to fit in a frame. What enters the log of a partition must be no
	// larger, or it would never reach the other replicas.
	MaxBody = MaxFrame - maxHeads
)

// size returns an upper bound of the item's encoded size.
func (i *Item) size() int {
	n := 64 + len(i.Text) + len(i.Body)
	if i.Message != nil {
		n += messageSize(i.Message)
	}
	if i.Hello != nil {
		n += helloSize(i.Hello)
	}
	return n
}

// heads returns an upper bound of the item's encoded size without its bodies.
func (i *Item) heads() int {
	n := 64 + len(i.Text)
	if i.Message != nil {
		n += messageHeads(i.Message)
	}
	if i.Hello != nil {
		n += helloSize(i.Hello)
	}
	return n
}

func appendItem(b []byte, bodies *bodies, i *Item) []byte {
	b = append(b, byte(i.Kind))
	switch i.Kind {
	case Greet, Welcome:
		return appendUvarint(appendHello(b, i.Hello), i.Number)
	case Refuse, Sealed:
		return appendString(b, i.Text)
	case Join, Ping, Pong:
		return appendUvarint(b, i.Number)
	case Mark:
		return appendUvarint(appendUvarint(appendUvarint(b, i.Mark.Starts), i.Mark.ID), i.Mark.Frame)
	case Raft:
		return appendMessage(appendUvarint(b, uint64(i.Group)), bodies, i.Message)
	case Call:
		b = append(appendUvarint(b, i.Number), i.Service)
		b = appendUvarint(b, uint64((max(0, i.Timeout)+time.Millisecond-1)/time.Millisecond))
	case Return:
		b = appendUvarint(b, i.Number)
		if !i.Failed {
			b = append(b, 0)
			break
		}
		b = appendString(append(b, 1), i.Text[:min(len(i.Text), maxText)])
	case Notice:
		b = append(b, i.Service)
	case Request:
		b = appendUvarint(appendHello(b, i.Hello), i.Number)
		b = appendUvarint(b, uint64(i.Group))
	case Chunk:
	}
	bodies.add(i.Body)
	return appendUvarint(b, uint64(len(i.Body)))
}

func decodeItem(r *reader, bodies *source) Item {
	i := Item{Kind: Kind(r.Byte())}
	switch i.Kind {
	case Greet, Welcome:
		i.Hello, i.Number = decodeHello(r), r.Uvarint()
		return i
	case Refuse, Sealed:
		i.Text = r.string(maxText)
		return i
	case Join, Ping, Pong:
		i.Number = r.Uvarint()
		return i
	case Mark:
		i.Mark = datadir.Mark{Starts: r.Uvarint(), ID: r.Uvarint(), Frame: r.Uvarint()}
		return i
	case Raft:
		i.Group = wal.GroupID(r.Uvarint())
		i.Message = decodeMessage(r, bodies)
		return i
	case Call:
		i.Number, i.Service = r.Uvarint(), r.Byte()
		i.Timeout = time.Duration(min(r.Uvarint(), maxTimeout)) * time.Millisecond
	case Return:
		i.Number = r.Uvarint()
		if i.Failed = r.Byte() != 0; i.Failed {
			i.Text = r.string(maxText)
		}
	case Notice:
		i.Service = r.Byte()
	case Request:
		i.Hello, i.Number = decodeHello(r), r.Uvarint()
		i.Group = wal.GroupID(r.Uvarint())
	case Chunk:
	default:
		r.Fail()
		return i
	}
	i.Body = bodies.take(r, r.Uvarint())
	return i
}

// maxTimeout is an hour in milliseconds, more than any call waits.
const maxTimeout = 3_600_000
