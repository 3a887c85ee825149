package broker

import (
	"net"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local"
	"github.com/chronik-go/chronik/actors/local/pull"
)

// Await asks the node to send one Ready to ReplyTo, as soon as the node serves clients or has failed to
// start. A node that has just failed replies with kit.ErrStopped. After its supervisor has restarted it, it
// handles the next Await as usual. A node of Props that repeats its start replies with the result of the next
// attempt, which it makes within 100 ms.
type Await struct {
	ReplyTo kit.Address
}

// Refuse replies with a Ready that carries err. It is called if the request cannot be delivered.
func (m Await) Refuse(err error) { m.ReplyTo.Tell(Ready{Err: err}) }

// AnswerTo returns a copy of m whose Who is a, unless Who is set already. It implements kit.Asking.
func (m Await) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}

// Ready is the reply to Await. Subscribers also receive it when the node begins to serve clients.
type Ready struct {
	// Kafka is the bound address of the first Kafka listener, or nil if there is none.
	Kafka net.Addr
	// Admin is the bound address of the HTTP listener, or nil if that listener is off.
	Admin net.Addr
	// RegistryURL is the URL at which the schema registry is bound, or "" if the registry is off.
	RegistryURL string
	// Err is nil if the node serves clients. Otherwise it is the reason, and the addresses are nil.
	Err error
}

// Stop requests a controlled shutdown: the node transfers its leaderships, finishes the requests in
// progress, writes checkpoints and stops. It then sends Stopped to ReplyTo.
type Stop struct {
	// Within is the time budget from which the steps of the shutdown get their deadlines. Steps that remain
	// after 1.5 times Within are skipped. Zero means limits.drain_time. A negative value stops the node at
	// once.
	Within  time.Duration
	ReplyTo kit.Address
}

// Refuse replies with a Stopped that carries err. It is called if the request cannot be delivered.
func (m Stop) Refuse(err error) { m.ReplyTo.Tell(Stopped{Err: err}) }

// AnswerTo returns a copy of m whose Who is a, unless Who is set already. It implements kit.Asking.
func (m Stop) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}

// Stopped is the reply to Stop, sent after all of the node's children have stopped. Subscribers receive it
// too, whatever has ended the node.
type Stopped struct {
	// Err is the fatal error that the node had hit earlier, if any. A shutdown that runs out of time is not
	// an error: no acknowledged record is lost, and the next start replays the WAL. Err also says if
	// records of Send were not acknowledged, or if a Group or Workers could not finish.
	Err error
}

// Subscribe has the node send its events to Who, until Unsubscribe or until that actor stops. The events are
// Ready when the node serves, Failed after a fatal error, and Stopped at the end. A late subscriber gets
// Ready or Failed at once. If Leaders is set, Who also receives LeaderChanged: first for each partition that
// has a leader, and then at every change.
type Subscribe struct {
	Who     kit.Address
	Leaders bool
}

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Subscribe) AnswerTo(a kit.Address) any {
	if m.Who.IsZero() {
		m.Who = a
	}
	return m
}

// Unsubscribe cancels the subscription of Who to the node's events. It has no reply.
type Unsubscribe struct{ Who kit.Address }

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Unsubscribe) AnswerTo(a kit.Address) any {
	if m.Who.IsZero() {
		m.Who = a
	}
	return m
}

// Failed tells subscribers that the node has hit the fatal error Err and no longer serves clients. Stopped
// follows when the node has stopped. A node of Props also sends it for each failed attempt to start, and then
// Ready follows when an attempt succeeds.
type Failed struct{ Err error }

// LeaderChanged tells subscribers the current leader and leader epoch of a partition.
type LeaderChanged struct {
	Topic     string
	Partition int32
	// Leader is the node id of the leader, or -1 if the partition has none.
	Leader int32
	// Epoch is the leader epoch. It never decreases.
	Epoch int32
	// Here reports whether this node is the leader and is ready for Produce, Fetch and Watch.
	Here bool
}

// These messages produce and consume records in-process. The packages actors/local and actors/local/pull
// document their fields.
type (
	// Produce appends records to a partition that this node leads.
	Produce = local.Produce
	// Produced is the reply to Produce.
	Produced = local.Produced
	// Producer makes a Produce idempotent or transactional.
	Producer = local.Producer
	// Request carries any Kafka request other than Produce and Fetch.
	Request = local.Request
	// Responded is the reply to Request.
	Responded = local.Responded
	// Unwatch cancels a Watch.
	Unwatch = local.Unwatch
	// Fetch reads records from a partition that this node leads.
	Fetch = pull.Fetch
	// Fetched is the reply to Fetch.
	Fetched = pull.Fetched
	// Watch streams the records of a partition that this node leads.
	Watch = pull.Watch
	// Arrived delivers the next records of a Watch.
	Arrived = pull.Arrived
	// Next asks a Watch for the next Arrived.
	Next = pull.Next
	// Record is a Kafka record.
	Record = pull.Record
	// Header is a Kafka record header.
	Header = pull.Header
)

// electionOver ends the wait for partition leaders at startup.
type electionOver struct{}

// checkReadiness makes startup check again whether the node can serve clients.
type checkReadiness struct{}

// lingered ends the time for which a failed node delays the report to its owner.
type lingered struct{}

// shutdownExpired is the overall deadline of a controlled shutdown.
type shutdownExpired struct{}

// rebuild ends the backoff before a failed child is spawned again.
type rebuild struct{ name string }
