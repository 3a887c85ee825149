package link

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// Service says which part of the other node a call or a notice is for.
type Service uint8

// Services. Their numbers go over the wire.
const (
	ServiceMetadata   Service = 1
	ServiceLeaders    Service = 2
	ServiceGroups     Service = 3  // the host of the raft groups
	ServiceKafka      Service = 4  // Kafka requests between brokers
	ServiceAudit      Service = 5  // audit records
	ServiceExporter   Service = 6  // end offsets of partitions, for metrics
	ServicePages      Service = 7  // what the HTTP listener shows
	ServiceConsole    Service = 8  // console requests that another node forwards
	ServiceDeadLetter Service = 9  // records for the dead-letter topics of share groups
	ServiceBackup     Service = 10 // saving and loading the records of backups; problems with the bucket
	ServiceReconciler Service = 11 // the usage of a node, and the plan of the controller
	ServiceRefetch    Service = 12 // copies of batches that are damaged on the calling node
	ServiceRegistry   Service = 13 // reads and appends of the schema registry's topic
	ServiceMirrors    Service = 14 // the progress of mirrors, and tests of their sources

	ServiceAddresses Service = 16 // the known addresses of a node, to check its certificate against
	ServiceSettings  Service = 17 // the settings of cluster scope
	ServiceHealth    Service = 18 // the health report that goes with each ping
	ServiceRelay     Service = 19 // notices and calls that travel through a third node
	ServiceFindings  Service = 20 // the problems that only the sending node can see

	ServiceCommits Service = wire.CommitService // the commit indexes of the groups that the sender leads
	ServiceEvents  Service = 22                 // copies of events, and reads of them
)

// Dial tells a link to connect now and to reset its backoff. Instance, unless it is 0, identifies the peer's
// current process; a connection to any other process is stale and is closed.
type Dial struct{ Instance uint64 }

// Leaving tells a link that its peer is in controlled shutdown; see Peers.Leaving. The loss of the connection
// is then logged at info level only.
type Leaving struct{}

// SetAddress gives a link the peer's new address. An established connection is kept. Config.Address remains
// the fallback.
type SetAddress struct{ Address string }

// Call is an RPC to a service on the peer. It is answered exactly once with Returned.
type Call struct {
	Node    int32
	Service Service
	Body    []byte
	Timeout time.Duration // from the arrival at the link; 0: DefaultTimeout
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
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

// Notice is a one-way message to a service on the peer. It is dropped if the link is down or its queue is
// full. Notices that arrive do so in order.
type Notice struct {
	Service Service
	Body    []byte
}

// Incoming brings a Call to a service of this node. It must be answered with Answer.
type Incoming struct {
	From    int32
	Service Service
	Timeout time.Duration // the caller's timeout
	Body    []byte        // belongs to the receiver
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Incoming) Refuse(err error) { m.ReplyTo.Tell(Answer{Token: m.Token, Err: err}) }

// Answer is the response to Incoming. Only the text of Err reaches the peer.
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

// Up tells Config.Events that the link is up. Peers already reflects that.
type Up struct {
	Node  int32
	Hello Hello
}

// Down tells Config.Events that an established link went down. Peers already reflects that.
type Down struct {
	Node int32
	Err  error
}

// Greeted tells the server's Config.Events that a peer's hello was accepted.
type Greeted struct{ Hello Hello }

// Refused tells the Config.Events of a link or of the server that one side has rejected the handshake. It is
// repeated only when the reason changes.
type Refused struct {
	Node int32
	Err  error
	By   Hello // the hello of the node that refused this one, if it sent one
}

// expire makes the link fail the calls that have timed out.
type expire struct{}

// retry says that the backoff is over.
type retry struct{ attempt uint64 }

// opened delivers a connection whose handshake has succeeded.
type opened struct {
	attempt uint64
	session *session
}

// ended says that an attempt or a connection is over.
type ended struct {
	attempt uint64
	err     error
}

// returned delivers the response to the call with the given number.
type returned struct {
	number uint64
	body   []byte
	err    error
}
