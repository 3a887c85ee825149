package requestfault

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// Action says what a fault does to a request.
type Action string

// The actions. The package comment has a table of them.
const (
	Fail          Action = "fail"           // answers with Code and does not execute the request
	FailAfter     Action = "fail-after"     // executes the request and answers with Code
	Delay         Action = "delay"          // holds the request for Delay before it is executed
	DelayResponse Action = "delay-response" // executes the request and holds its response for Delay
	DropRequest   Action = "drop-request"   // closes the connection and does not execute the request
	DropResponse  Action = "drop-response"  // executes the request and closes the connection
)

var actions = []Action{Fail, FailAfter, Delay, DelayResponse, DropRequest, DropResponse}

func (a Action) fails() bool  { return a == Fail || a == FailAfter }
func (a Action) delays() bool { return a == Delay || a == DelayResponse }

// Fault describes which requests are hit, and how. Key and Action are required. An empty filter matches
// every request.
type Fault struct {
	Name string // optional; no two faults of a Set have the same

	Key       kmsg.Key // the API; the zero value is Produce
	Topic     string   // only requests for this topic
	Partition *int32   // only requests for this partition of Topic
	Group     string   // only requests for this group
	ClientID  string   // only requests with this client id
	Node      *int32   // only requests that this node serves

	Action Action
	Code   protocol.Code // for Fail and FailAfter
	Delay  time.Duration // for Delay and DelayResponse

	Skip  int // how many matching requests pass first
	Times int // how many requests are hit: 0 means one, and a negative number means all until Remove
}

// String describes the fault in one line, such as "drop-response Produce topic=orders times=2".
func (f Fault) String() string {
	text := fmt.Sprintf("%s %s", f.Action, f.Key.Name())
	add := func(isSet bool, name string, value any) {
		if isSet {
			text += fmt.Sprintf(" %s=%v", name, value)
		}
	}
	add(f.Topic != "", "topic", f.Topic)
	if f.Partition != nil {
		add(true, "partition", *f.Partition)
	}
	add(f.Group != "", "group", f.Group)
	add(f.ClientID != "", "client-id", f.ClientID)
	if f.Node != nil {
		add(true, "node", *f.Node)
	}
	add(f.Code != protocol.None, "code", f.Code)
	add(f.Delay != 0, "delay", f.Delay)
	add(f.Skip != 0, "skip", f.Skip)
	add(f.Times > 1, "times", f.Times)
	add(f.Times < 0, "times", "always")
	return text
}

// check returns why the fault could never fire or be carried out, or nil.
func (f *Fault) check() error {
	isKey := func(served protocol.APIVersion) bool { return served.Key == f.Key.Int16() }
	if !slices.ContainsFunc(protocol.Versions(), isKey) {
		return fmt.Errorf("the broker does not serve the API with key %d (%s)", f.Key.Int16(), f.Key.Name())
	}
	if err := f.checkAction(); err != nil {
		return err
	}
	return f.checkFilters()
}

func (f *Fault) checkAction() error {
	switch {
	case !slices.Contains(actions, f.Action):
		return fmt.Errorf("the action %q is none of %v", f.Action, actions)
	case f.Action.fails() && f.Code == protocol.None:
		return fmt.Errorf("the action %s needs an error code other than 0", f.Action)
	case !f.Action.fails() && f.Code != protocol.None:
		return fmt.Errorf("the action %s takes no error code, but got %v", f.Action, f.Code)
	case f.Action.delays() && f.Delay <= 0:
		return fmt.Errorf("the action %s needs a positive delay, but got %v", f.Action, f.Delay)
	case !f.Action.delays() && f.Delay != 0:
		return fmt.Errorf("the action %s takes no delay, but got %v", f.Action, f.Delay)
	case f.Skip < 0:
		return fmt.Errorf("the number of requests to skip is negative: %d", f.Skip)
	}
	return nil
}

func (f *Fault) checkFilters() error {
	possible := filtersOf(f.Key)
	switch {
	case f.Node != nil && *f.Node < 0:
		return fmt.Errorf("the node id is negative: %d", *f.Node)
	case f.Partition != nil && *f.Partition < 0:
		return fmt.Errorf("the partition is negative: %d", *f.Partition)
	case f.Partition != nil && f.Topic == "":
		return errors.New("a fault for one partition needs its topic too")
	case f.Topic != "" && !possible.topic:
		return fmt.Errorf("a fault on %s cannot be limited to a topic", f.Key.Name())
	case f.Partition != nil && !possible.partition:
		return fmt.Errorf("a fault on %s cannot be limited to a partition", f.Key.Name())
	case f.Group != "" && !possible.group:
		return fmt.Errorf("a fault on %s cannot be limited to a group", f.Key.Name())
	}
	return nil
}

// clone returns a copy that shares no memory with f.
func (f Fault) clone() Fault {
	if f.Partition != nil {
		f.Partition = new(*f.Partition)
	}
	if f.Node != nil {
		f.Node = new(*f.Node)
	}
	return f
}
