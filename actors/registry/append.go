package registry

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

var errLogChanged = errors.New("the topic " + Topic + " was compacted, truncated or replaced meanwhile")

// pendingAppend is an Append without an outcome. The leader's response does not decide the outcome, since it
// can be lost. The batch is sent until the log has some batch at the target offset, and that batch decides.
type pendingAppend struct {
	Append
	batch    batch.Batch
	timer    kit.Reminder
	sends    int  // the calls that may have appended the batch
	inFlight bool // The batch is on its way, or the leader has reported that the target offset is taken.
	outcome  outcome
	done     bool
}

// outcome says what the log has at the target offset of an append.
type outcome uint8

const (
	undecided outcome = iota
	ownBatch
	otherBatch
)

func (p *pendingAppend) finish(err error) {
	if !p.done {
		p.done = true
		p.timer.Stop()
		p.ReplyTo.Tell(Appended{Err: err})
	}
}

// fail ends an append whose target offset has not been seen in the log.
func (p *pendingAppend) fail(err error) {
	if p.sends > 0 {
		err = fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	p.finish(err)
}

func (a *Actor) onAppend(c *kit.Context, m Append) {
	if len(m.Records) == 0 {
		m.ReplyTo.Tell(Appended{})
		return
	}
	records, now := make([]batch.Record, len(m.Records)), c.Now().UnixMilli()
	for i, one := range m.Records {
		records[i] = batch.Record{Timestamp: now, Key: one.Key, Value: one.Value}
	}
	one := &pendingAppend{Append: m, batch: batch.Build(batch.Options{}, records...)}
	mirror, isMirrored := image.MirrorOfSchemas(a.image)
	switch problem, limit := a.findProblem(), a.maxMessageBytes(); {
	case problem.exists():
		m.Refuse(problem)
	case a.topic != nil && a.topic.Copy.Follows(): // That is no problem of the cluster.
		m.Refuse(topicProblem("is a read-only mirror; register schemas at the source, or run mirror promote"))
	case a.topic != nil && a.topic.Copy.Is(image.Sealed):
		m.Refuse(topicProblem("is read-only, since a standby cluster takes it over; register schemas there"))
	case isMirrored && (a.topic == nil || !a.topic.Copy.Is(image.Promoted)): // The source may give out any id.
		m.Refuse(topicProblem("belongs to the mirror %s; register schemas at its source, or keep the registries "+
			"apart: chronik-server mirror add %[1]s --from %s --except '%s'", mirror.Name,
			strings.Join(mirror.Seeds, ","), strings.Join(append(mirror.Except, Topic), ",")))
	case len(a.appends) >= maxAppends:
		m.Refuse(ErrBusy)
	case int64(len(one.batch)) > limit:
		m.Refuse(catalog.Errorf(catalog.CodeSchemaTooLarge,
			"The change has %d bytes, and max.message.bytes of the topic %s is %d", len(one.batch), Topic, limit))
	case m.At.Group != a.log.group || m.At.Next > a.log.next || !a.log.caughtUp:
		m.Refuse(ErrConflict)
	default:
		one.timer.Set(c, RequestTimeout, appendExpired{one})
		a.appends = append(a.appends, one)
		if m.At.Next < a.log.next {
			one.outcome = otherBatch
			a.send(c, one) // The leader rejects the batch, and gives this node priority for its next attempt.
		}
	}
}

func (a *Actor) sendAppends(c *kit.Context) {
	for _, one := range a.appends {
		switch {
		case one.inFlight:
		case a.topic == nil:
			a.createTopic(c, one)
		case one.sends == 0 && one.IDFloor != a.gaps.floor:
			one.finish(ErrConflict)
		case len(a.gaps.needed) > 0: // maybeStoreGaps comes first.
		default:
			a.send(c, one)
		}
	}
}

func (a *Actor) send(c *kit.Context, one *pendingAppend) {
	one.inFlight = true
	one.sends++
	a.call(c, a.leader(), requestHeader{opAppend, one.At}, one.batch, func(c *kit.Context, r response) {
		switch {
		case r.err == nil:
			a.log.learn(r)
		case r.Refused:
			one.sends--
			one.fail(r.err)
		case !one.done:
			one.inFlight = false
			a.pause(c, r.err)
		}
	})
}

// createTopic asks the controller for the topic. When the image has it, the append ends with ErrConflict.
func (a *Actor) createTopic(c *kit.Context, one *pendingAppend) {
	one.inFlight = true
	a.submit(c, a.topicRequest(), func(c *kit.Context, r response) {
		err := fmt.Errorf("create the topic %s: %w", Topic, r.err)
		switch protocol.CodeOf(r.err) {
		case protocol.InvalidReplicationFactor, protocol.InvalidConfig, protocol.InvalidTopicException,
			protocol.PolicyViolation:
			one.fail(err)
		default:
			one.inFlight = false
			a.pause(c, err)
		}
	})
}

// decideAppends compares the pending appends with the first batch of a read at their target offset.
func (a *Actor) decideAppends(read response) {
	first, _, err := batch.Split(read.batches)
	for _, one := range a.appends {
		switch {
		case one.outcome != undecided || one.At != a.log.position() || read.Next == one.At.Next:
		case err == nil && first.BaseOffset() == one.At.Next && haveSameContent(first, one.batch):
			one.outcome = ownBatch
		case !read.Compacted && read.Start <= one.At.Next:
			one.outcome = otherBatch
		}
	}
}

// haveSameContent compares two batches without the offset and the leader epoch, which the leader sets.
func haveSameContent(x, y batch.Batch) bool {
	return bytes.Equal(x[len(x)-x.Summed():], y[len(y)-y.Summed():])
}

// answerAppends answers the appends whose target offset the published snapshot has passed.
func (a *Actor) answerAppends(c *kit.Context) {
	a.appends = slices.DeleteFunc(a.appends, func(one *pendingAppend) bool {
		sameLog := one.At.Group == a.log.group
		switch {
		case one.done:
		case sameLog && (!a.log.caughtUp || a.log.next <= one.At.Next):
		case sameLog && one.outcome == ownBatch:
			a.options.Store.writes.Add(1)
			if one.sends > 1 {
				a.yield(c) // The leader may have taken a repetition for a lost conflict.
			}
			one.finish(nil)
		case one.outcome == otherBatch:
			a.options.Store.conflicts.Add(1)
			one.finish(ErrConflict)
		case one.sends == 0:
			one.finish(ErrConflict)
		default:
			one.fail(errLogChanged)
		}
		return one.done
	})
}

// yield gives up this node's priority at the leader. If the call fails, the priority expires.
func (a *Actor) yield(c *kit.Context) {
	a.call(c, a.leader(), requestHeader{opYield, a.log.position()}, nil, func(*kit.Context, response) {})
}
