package broker

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/connection"
	"github.com/chronik-go/chronik/actors/kafkaclient/producer"
	"github.com/chronik-go/chronik/actors/kit"
)

const (
	nameProducer = "producer"
	// hostStopTime is how long client actors may finish their work when the host stops an actor. It is below
	// the 10 s after which protoactor's StopFuture gives up.
	hostStopTime = 8 * time.Second
	// maxHeld bounds the requests that wait for the restart of the producer. Further ones are refused.
	maxHeld = 10_000
)

var errDrainCutShort = errors.New(
	"the stop was cut short before all group members had finished and all records were acknowledged")

// hostStopping tells the root of Props or Remote that the host is stopping it.
type hostStopping struct{}

// hostProps returns the Props of a tree whose root has clientActors.
func hostProps(name string, live func(func(error)) (kit.SystemConfig, func(*kit.System) kit.Spec),
) *kit.HostProps {
	return kit.Embedding{
		Name: name, Live: live, DrainTimeout: hostStopTime + time.Second,
		Drain: func(restarting bool) any {
			if restarting {
				return nil // groups outlive a restart
			}
			return hostStopping{}
		},
		Direct: func(message any) bool {
			switch message.(type) {
			case Send, describeEndpoint:
				return true
			}
			return false
		},
	}.Props()
}

// clientActors are the producer and the group members that depend on a node or on a Remote. The producer is a
// child that is spawned for the first Send. Members are actors of the host.
type clientActors struct {
	options  ProducerOptions
	pool     *connection.Pool
	producer kit.Address
	members  []kit.Address
	sampler  *zerolog.BurstSampler

	restarts *kit.Restarts // of the producer; nil until it has failed
	backoff  kit.Reminder
	held     *kit.Stash // the requests during the backoff; nil at other times

	draining bool
	flushing bool // the members have stopped, and no Send is accepted
	deadline time.Time
	waiting  []func(*kit.Context) // for the end of the drain
	drained  bool
	err      error // what the drain has left unfinished
}

// onSend forwards the current message to the producer.
func (a *clientActors) onSend(c *kit.Context) {
	if a.flushing {
		a.refuseSend(c)
		return
	}
	if a.held == nil {
		a.forward(c, c.Message())
	} else if !a.held.Add(c.Message()) {
		a.refuseSend(c)
	}
}

func (a *clientActors) forward(c *kit.Context, request any) {
	if a.producer.IsZero() {
		a.producer = c.Spawn(nameProducer, producer.Spec(a.connections(c), a.options, c.Log()))
	}
	a.producer.Tell(request)
}

// backOff delays the successor of a producer that has failed.
func (a *clientActors) backOff(c *kit.Context) {
	if a.restarts == nil {
		a.restarts = new(coordinatorkit.Restarts())
	}
	wait, _ := a.restarts.Failed(c.Now()) // restarts are unlimited, so there is always a backoff
	a.held = kit.NewStash(maxHeld)
	a.backoff.Set(c, wait, kafkaclient.Continuation(a.endBackoff))
}

func (a *clientActors) endBackoff(c *kit.Context) {
	if a.backoff.Stop(); a.held == nil {
		return
	}
	for _, request := range a.held.Take() {
		a.forward(c, request)
	}
	a.held = nil
}

func (a *clientActors) connections(c *kit.Context) *connection.Pool {
	if a.pool == nil {
		self := c.Self()
		a.pool = connection.NewPool(func(ctx context.Context) (connection.Endpoint, error) {
			return askEndpoint(ctx, self, describeEndpoint{})
		})
	}
	return a.pool
}

func (a *clientActors) refuseSend(c *kit.Context) {
	c.Message().(kit.Request).Refuse(errNotServing)
	if m, is := c.Message().(Send); is && m.ReplyTo.IsZero() {
		if a.sampler == nil {
			a.sampler = &zerolog.BurstSampler{Burst: 1, Period: time.Second}
		}
		log := c.Log().Sample(a.sampler)
		log.Error().Str("topic", m.Topic).Msg("cannot write a record that was sent after the producer stopped")
	}
}

// addMember remembers the root actor of a Group or of Workers.
func (a *clientActors) addMember(c *kit.Context, member kit.Address) {
	if !member.IsZero() && !a.draining && !slices.Contains(a.members, member) {
		a.members = append(a.members, member)
		c.Watch(member)
	}
}

// onTerminated reports whether the actor was the producer or a member.
func (a *clientActors) onTerminated(c *kit.Context, who kit.Address) bool {
	if who == a.producer {
		if a.producer = (kit.Address{}); !a.flushing {
			a.backOff(c)
		}
		return true
	}
	at := slices.Index(a.members, who)
	if at < 0 {
		return false
	}
	if a.members = slices.Delete(a.members, at, at+1); a.draining && len(a.members) == 0 {
		c.Self().Tell(kafkaclient.Continuation(a.flush)) // behind the member's Stopped and its last Send
	}
	return true
}

// drain lets the members leave their groups, then waits for the producer's records, and then calls then. The
// members come first, because their children may send records.
func (a *clientActors) drain(c *kit.Context, within time.Duration, then func(*kit.Context)) {
	if a.drained {
		then(c)
		return
	}
	if a.waiting = append(a.waiting, then); a.draining {
		return
	}
	a.draining, a.deadline = true, c.Now().Add(within)
	if len(a.members) == 0 {
		a.flush(c)
		return
	}
	for _, member := range a.members {
		member.Tell(Stop{Within: within * 5 / 8, ReplyTo: c.Self()})
	}
	c.After(within*3/4, kafkaclient.Continuation(func(c *kit.Context) {
		if len(a.members) > 0 {
			a.err = errors.Join(a.err, errors.New("a group member did not stop in time"))
		}
		a.flush(c)
	}))
}

func (a *clientActors) onMemberStopped(m Stopped) {
	if !errors.Is(m.Err, kit.ErrStopped) { // The member had stopped before it was asked to.
		a.err = errors.Join(a.err, m.Err)
	}
}

func (a *clientActors) flush(c *kit.Context) {
	if a.flushing {
		return
	}
	a.endBackoff(c)
	if a.flushing = true; a.producer.IsZero() {
		a.onFlushed(c, kafkaclient.Drained{})
		return
	}
	a.producer.Tell(kafkaclient.Drain{Within: a.deadline.Sub(c.Now()), ReplyTo: c.Self()})
}

func (a *clientActors) onFlushed(c *kit.Context, m kafkaclient.Drained) {
	a.drained, a.err = true, errors.Join(a.err, m.Err)
	a.close()
	waiting := a.waiting
	a.waiting = nil
	for _, then := range waiting {
		then(c)
	}
}

// abort fails the producer's records at once, and accepts no more.
func (a *clientActors) abort(c *kit.Context) {
	c.Stop(a.producer)
	a.flushing = true
	a.close()
	a.onFlushed(c, kafkaclient.Drained{})
}

// close ends the connections of the producer. A drain that is in progress has failed.
func (a *clientActors) close() {
	if a.draining && !a.drained {
		a.drained, a.err = true, errors.Join(a.err, errDrainCutShort)
	}
	if a.held != nil {
		a.held.Refuse(errNotServing)
	}
	if a.pool != nil {
		a.pool.Close()
	}
}
