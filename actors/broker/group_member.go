package broker

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/slogbridge"
)

// memberStopTime is the default of Stop.Within for Group and Workers.
const memberStopTime = 5 * time.Second

// memberSpec returns the Spec of a member of a consumer group or a share group.
type memberSpec func(kafkaclient.Transport, *zerolog.Logger) kit.Spec

// memberProps returns the Props of Group or Workers. If invalid is not nil, the actor fails with it.
func memberProps(kafka *kit.HostPID, group string, invalid error, member memberSpec) *kit.HostProps {
	if kafka == nil {
		invalid = errNoCluster
	}
	live := func(fail func(error)) (kit.SystemConfig, func(*kit.System) kit.Spec) {
		return kit.SystemConfig{FaultRoot: "group-" + url.PathEscape(group)}, func(s *kit.System) kit.Spec {
			log := slogbridge.Logger(s.Host().Logger()).With().Str("group", group).Logger()
			return kit.Spec{Log: &log, Hang: kafkaclient.ReportHangs, New: func() kit.Actor {
				if invalid != nil {
					return misconfigured(invalid, fail)
				}
				return &memberRoot{kafka: kafka, newSpec: member, events: eventReporter{group: group}}
			}}
		}
	}
	return kit.Embedding{
		Name: "group", Live: live, Drain: func(bool) any { return Stop{} }, DrainTimeout: hostStopTime,
	}.Props()
}

// checkSubscription validates the options that Group and Workers have in common.
func checkSubscription(options, name string, topics []string, from StartOffset) error {
	switch {
	case strings.TrimSpace(name) == "":
		return fmt.Errorf("%s.Name is empty", options)
	case len(topics) == 0 || slices.Contains(topics, ""):
		return fmt.Errorf("%s.Topics needs the name of at least one topic, and no empty name", options)
	case from != Earliest && from != Latest:
		return fmt.Errorf("%s.From is %d, which is neither Earliest nor Latest", options, from)
	}
	return nil
}

// misconfigured returns a root actor that fails with err, and refuses all requests with it.
func misconfigured(err error, fail func(error)) kit.Actor {
	return kit.Func(func(c *kit.Context) {
		switch m := c.Message().(type) {
		case kit.Started:
			c.Log().Error().Err(err).Msg("the options are invalid")
			// A supervisor gives up after a few failures in a row. The delay lets an Await get the error first.
			c.After(100*time.Millisecond, kafkaclient.Continuation(func(*kit.Context) { fail(err) }))
		case kafkaclient.Continuation:
			m(c)
		case Stop:
			m.Refuse(err)
			c.Stop(c.Self())
		case hostStopping:
			c.Stop(c.Self())
		case kit.Request:
			m.Refuse(err)
		}
	})
}

// memberRoot is the root actor of Group and Workers. It owns the connections, restarts the member after a
// panic, reports its events, and responds to Await, Describe and Stop.
type memberRoot struct {
	kafka   *kit.HostPID
	newSpec memberSpec

	transport *memberTransport
	spec      kit.Spec
	member    kit.Address // zero during a backoff
	restarts  kit.Restarts
	joined    *kafkaclient.Joined // nil before the first result
	waiting   []Await
	stalled   map[Partition]kafkaclient.Stalled
	events    eventReporter

	stopWaiters []kit.Address
	drained     *kafkaclient.Drained
}

var (
	errClusterStopped = errors.New("the actor of the node or the remote cluster has stopped")
	errNotJoined      = errors.New("the member has not joined its group yet")
	errNotDrained     = errors.New("the member was stopped before it had left its group")
)

// Receive implements kit.Actor.
func (a *memberRoot) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Await:
		a.waiting = append(a.waiting, m)
		a.respondToAwait()
	case kafkaclient.Joined:
		a.joined = &m
		a.respondToAwait()
	case kafkaclient.Stalled:
		a.onStalled(m)
	case MemberEvent:
		a.events.report(c, m)
	case Describe:
		a.onDescribe(m)
	case kafkaclient.Continuation:
		m(c)
	case Stop:
		a.onStop(c, m)
	case kafkaclient.Drained:
		a.end(c, m.Err)
	case kit.Terminated:
		a.onTerminated(c, m.Who)
	case rebuild:
		clear(a.stalled) // the new member reports its own
		a.member = c.Spawn("member", a.spec)
	case kit.Stopping:
		a.onStopping(c)
	case kit.Stopped: // No child of the application runs any more.
		if a.transport != nil {
			a.transport.releaseInstance()
		}
	case kit.ChildFailed:
		err := fmt.Errorf("the actor of the member has panicked: %v", m.Reason)
		a.events.report(c, MemberEvent{Kind: Crashed, Offset: -1, Err: err})
	case kit.Request:
		m.Refuse(fmt.Errorf("a group accepts only Await, Describe and Stop, and not %T", m))
	}
}

func (a *memberRoot) onStarted(c *kit.Context) {
	host, self := c.System().Host(), c.Self()
	a.transport = newMemberTransport(host, a.kafka, a.events.group, self)
	a.restarts = kit.Restarts{
		Limit: kit.NoLimit, Within: time.Minute, Min: 20 * time.Millisecond, Max: time.Second,
	}
	a.stalled = make(map[Partition]kafkaclient.Stalled)
	a.spec = a.newSpec(a.transport, c.Log())
	a.member = c.Spawn("member", a.spec)
	c.Watch(kit.AddressOf(host, a.kafka))
}

func (a *memberRoot) respondToAwait() {
	if a.joined == nil {
		return
	}
	for _, m := range a.waiting {
		m.ReplyTo.Tell(Ready{Err: a.health(false)})
	}
	a.waiting = nil
}

// health returns why the member is not in its group, or which partitions are stalled. withWaiting includes
// those that may be healthy.
func (a *memberRoot) health(withWaiting bool) error {
	if a.joined == nil {
		return errNotJoined
	}
	if a.joined.Err != nil {
		return a.joined.Err
	}
	var causes []error
	for p, stall := range kit.InOrderOf(a.stalled, kafkaclient.ComparePartitions) {
		if stall.Waiting && !withWaiting {
			continue
		}
		subject := "group " + a.events.group
		if p != (Partition{}) {
			subject = "partition " + p.String()
		}
		causes = append(causes, fmt.Errorf("%s is %w: %w", subject, ErrStalled, stall.Err))
	}
	return errors.Join(causes...)
}

func (a *memberRoot) onStalled(m kafkaclient.Stalled) {
	if m.Err == nil {
		delete(a.stalled, m.Partition)
		return
	}
	a.stalled[m.Partition] = m
}

func (a *memberRoot) onDescribe(m Describe) {
	request := kafkaclient.DescribeMember{
		Status: MemberStatus{Group: a.events.group, Err: a.health(true)}, ReplyTo: m.ReplyTo,
	}
	if a.member.IsZero() {
		request.Refuse(errNotJoined)
		return
	}
	a.member.Tell(request)
}

func (a *memberRoot) onTerminated(c *kit.Context, who kit.Address) {
	if who != a.member {
		a.end(c, errClusterStopped)
		return
	}
	a.member = kit.Address{}
	wait, _ := a.restarts.Failed(c.Now()) // there is no limit
	c.After(wait, rebuild{})
}

func (a *memberRoot) onStop(c *kit.Context, m Stop) {
	a.stopWaiters = append(a.stopWaiters, m.ReplyTo)
	switch {
	case m.Within < 0 || a.member.IsZero():
		a.end(c, errNotDrained)
	case len(a.stopWaiters) == 1:
		a.member.Tell(kafkaclient.Drain{Within: cmp.Or(m.Within, memberStopTime), ReplyTo: c.Self()})
	}
}

func (a *memberRoot) end(c *kit.Context, err error) {
	if kit.IsGone(err) { // in a Stopped, that error would mean that the group had ended earlier
		err = fmt.Errorf("%w: %v", errNotDrained, err)
	}
	if err != nil {
		c.Log().Warn().Err(err).Msg("the group member stops unfinished; records may be delivered again")
	}
	a.drained = &kafkaclient.Drained{Err: err}
	c.Stop(c.Self())
}

// onStopping responds without waiting for the children, since one of the application's may block.
func (a *memberRoot) onStopping(c *kit.Context) {
	a.events.close(c)
	if a.transport != nil {
		a.transport.Close()
	}
	err := errNotDrained
	if a.drained != nil {
		err = a.drained.Err
	}
	if err == nil { // The member has left, so one that is spawned after Stopped can have its instance id.
		a.transport.releaseInstance()
	}
	a.joined = &kafkaclient.Joined{Err: cmp.Or(err, kit.ErrStopped)}
	a.respondToAwait()
	for _, caller := range a.stopWaiters {
		caller.Tell(Stopped{Err: err})
	}
}
