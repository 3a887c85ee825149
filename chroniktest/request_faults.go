package chroniktest

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
	"github.com/chronik-go/chronik/protocol"
)

// Requests selects Kafka requests for a fault. Broker.On returns one, its methods Topic to Always return a
// narrower or longer selection, and its other methods arm a fault.
type Requests struct {
	of     *Broker
	rule   requestfault.Fault
	filter string // describes the selection
	err    error
	armed  *atomic.Bool // is shared by all selections that come from one call of On
}

// On selects the next request of a Kafka API, from any client at any node. That includes the requests of
// broker.Send, broker.Group and broker.Workers, but not those of Feed and Stored.
func (b *Broker) On(api kmsg.Key) Requests {
	r := b.selectNext(api)
	b.t.Cleanup(func() {
		if !r.armed.Load() && !b.t.Failed() && !b.t.Skipped() {
			b.t.Errorf("chroniktest: On(kmsg.%s) has armed no fault; end it with a call such as Fail", api.Name())
		}
	})
	return r
}

func (b *Broker) selectNext(api kmsg.Key) Requests {
	return Requests{of: b, rule: requestfault.Fault{Key: api, Times: 1}, armed: new(atomic.Bool)}
}

// Topic selects the requests that name a topic. Fail then fails only the partitions of that topic.
func (r Requests) Topic(name string) Requests {
	r.rule.Topic = name
	return r.named("for topic", name)
}

// Partition narrows Topic to one partition.
func (r Requests) Partition(index int32) Requests {
	r.rule.Partition = &index
	r.filter += fmt.Sprintf(" partition %d", index)
	return r
}

// Group selects the requests that name a consumer group or a share group.
func (r Requests) Group(name string) Requests {
	r.rule.Group = name
	return r.named("for group", name)
}

// Client selects the requests with a client id.
func (r Requests) Client(id string) Requests {
	r.rule.ClientID = id
	return r.named("from client", id)
}

func (r Requests) named(what, name string) Requests {
	if r.filter += fmt.Sprintf(" %s %q", what, name); name == "" {
		r.err = errors.New("a name is empty")
	}
	return r
}

// Node selects the requests that one node serves.
func (r Requests) Node(id int32) Requests {
	if _, err := r.of.pick([]int32{id}); err != nil {
		r.err = err
	}
	r.rule.Node = &id
	r.filter += fmt.Sprintf(" at node %d", id)
	return r
}

// Skip lets count matching requests pass before the fault fires.
func (r Requests) Skip(count int) Requests {
	r.rule.Skip = count
	r.filter += fmt.Sprintf(" after the next %d", count)
	return r
}

// Times selects count requests in the place of one. The test fails if fewer arrive, unless it ends the fault.
func (r Requests) Times(count int) Requests {
	if r.rule.Times = count; count < 1 {
		r.err = fmt.Errorf("the count is %d, and must be at least 1", count)
	}
	return r
}

// Always selects all matching requests until Fault.End.
func (r Requests) Always() Requests {
	r.rule.Times = -1
	return r
}

// Fail responds with an error code, and does not execute the request.
func (r Requests) Fail(code protocol.Code) *Fault {
	r.of.t.Helper()
	return r.of.require(r.arm(requestfault.Fail, code, 0))
}

// FailAfter executes the request, and then responds with an error code. With protocol.RequestTimedOut, that
// is a write whose outcome the client cannot know.
func (r Requests) FailAfter(code protocol.Code) *Fault {
	r.of.t.Helper()
	return r.of.require(r.arm(requestfault.FailAfter, code, 0))
}

// Delay holds up the request before it is executed. Later requests of its connection wait behind it.
func (r Requests) Delay(by time.Duration) *Fault {
	r.of.t.Helper()
	return r.of.require(r.arm(requestfault.Delay, 0, by))
}

// DelayResponse executes the request, and holds up its response.
func (r Requests) DelayResponse(by time.Duration) *Fault {
	r.of.t.Helper()
	return r.of.require(r.arm(requestfault.DelayResponse, 0, by))
}

// DropRequest closes the connection in the place of executing the request, count times.
func (r Requests) DropRequest(count int) *Fault {
	r.of.t.Helper()
	return r.of.require(r.counted(count).arm(requestfault.DropRequest, 0, 0))
}

// DropResponse executes the request, and closes the connection in the place of responding, count times.
func (r Requests) DropResponse(count int) *Fault {
	r.of.t.Helper()
	return r.of.require(r.counted(count).arm(requestfault.DropResponse, 0, 0))
}

func (r Requests) counted(count int) Requests {
	if r.rule.Times != 1 {
		r.err = errors.New("the count of a drop cannot be combined with Times or Always")
	}
	return r.Times(count)
}

func (r Requests) arm(action requestfault.Action, code protocol.Code, delay time.Duration) (*Fault, error) {
	b := r.of
	r.armed.Store(true)
	r.rule.Action, r.rule.Code, r.rule.Delay = action, code, delay
	fault := b.newFault("%s", schedule.DescribeRequestFault(r.rule, r.filter))
	if fault.want, fault.delay = r.rule.Times, delay; r.err != nil {
		return fault, r.err
	}
	b.faults.mu.Lock() // onRequestFault has to find a rule that fires at once.
	id, err := b.requests.Add(r.rule)
	if err == nil {
		if b.faults.requests == nil {
			b.faults.requests = make(map[int]*Fault)
		}
		b.faults.requests[id] = fault
	}
	b.faults.mu.Unlock()
	if err == nil {
		fault.arm(func() { b.requests.Remove(id) })
	}
	return fault, err
}

func (b *Broker) onRequestFault(fired requestfault.Fired) {
	b.faults.mu.Lock()
	fault := b.faults.requests[fired.ID]
	b.faults.mu.Unlock()
	if fault != nil { // Otherwise it was added over HTTP.
		fault.fire(fmt.Sprintf("node %d, client %q", fired.Node, fired.ClientID))
	}
}
