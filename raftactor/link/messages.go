package link

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// Service says which part of the other node a call or a notice is for.
type Service uint8

// Services. Their numbers go over the wire.
const (
	ServiceMetadata Service = 1
	ServiceLeaders  Service = 2
	ServiceGroups   Service = 3  // the host of the raft groups
	ServiceKafka    Service = 4  // requests of Kafka between brokers
	ServiceAudit    Service = 5  // records of who did what
	ServiceExporter Service = 6  // where partitions end, for metrics
	ServicePages    Service = 7  // what the HTTP listener shows
	ServiceConsole  Service = 8  // requests of people who look at the console of another node
	ServiceLetters  Service = 9  // records for the dead-letter topics of share groups
	ServiceBackup   Service = 10 // saving and loading the records of backups; problems with the bucket

	ServiceAddresses Service = 16 // the known addresses of a node, to check its certificate against
	ServiceSettings  Service = 17 // the security settings that all nodes should share
)

// Dial tells a link to connect now, with the shortest back-off from now on. Instance may say which process
// runs on the other node: a link to another one, which must be dead, is given up.
type Dial struct{ Instance uint64 }

// Leaving tells a link that its peer is about to stop: see Peers.Leaving. The end of the connection is
// nothing to worry about then.
type Leaving struct{}

// SetAddress tells a link where the peer is reached from now on. A link that is up stays. If the peer is not
// there it is looked for at Config.Address, too.
type SetAddress struct{ Address string }

// Call asks a service of the other node. Answered with Returned, once.
type Call struct {
	Node    int32
	Service Service
	Body    []byte
	Timeout time.Duration // from the arrival at the link; 0: DefaultTimeout
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Refusable.
func (m Call) Refuse(err error) { m.ReplyTo.Tell(Returned{Token: m.Token, Err: err}) }

// Returned answers Call. After ErrDown, ErrBusy or kit.ErrStopped nothing has happened; after ErrLost or
// ErrTimeout the outcome is unknown; a RemoteError has the error of the other node.
type Returned struct {
	Token uint64
	Body  []byte // belongs to the receiver
	Err   error
}

// IsReply implements kit.Reply.
func (Returned) IsReply() {}

// Notice tells a service of the other node. It is lost when the link is down or its queue is full; those
// that arrive do so in order.
type Notice struct {
	Service Service
	Body    []byte
}

// Incoming brings a Call to a service of this node. It must be answered with Answer.
type Incoming struct {
	From    int32
	Service Service
	Timeout time.Duration // how long the asker waited from when it asked
	Body    []byte        // belongs to the receiver
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Refusable.
func (m Incoming) Refuse(err error) { m.ReplyTo.Tell(Answer{Token: m.Token, Err: err}) }

// Answer answers Incoming. Of Err the text goes to the other node.
type Answer struct {
	Token uint64
	Body  []byte
	Err   error
}

// IsReply implements kit.Reply.
func (Answer) IsReply() {}

// Noticed brings a Notice to a service of this node.
type Noticed struct {
	From    int32
	Service Service
	Body    []byte // belongs to the receiver
}

// Up tells Config.Events that the link is up. Peers knew it before.
type Up struct {
	Node  int32
	Hello Hello
}

// Down tells Config.Events that a link that was up is down. Peers knew it before.
type Down struct {
	Node int32
	Err  error
}

// Greeted tells the events of the server that a peer's hello was accepted.
type Greeted struct{ Hello Hello }

// Refused tells the events of a link or of the server that a peer and this node do not fit together. It is
// told again only when the reason changes.
type Refused struct {
	Node int32
	Err  error
	By   Hello // who has refused this node, if that has said so: it may belong to a cluster
}

// expire is the time to look which calls have waited long enough.
type expire struct{}

// retry says that the back-off is over.
type retry struct{ attempt uint64 }

// opened brings a connection whose hello was answered well.
type opened struct {
	attempt uint64
	session *session
}

// ended says that an attempt or a connection is over.
type ended struct {
	attempt uint64
	err     error
}

// returned brings the answer to the call of a number.
type returned struct {
	attempt, number uint64
	body            []byte
	err             error
}
