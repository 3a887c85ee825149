package requestfault

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

func mustAdd(t *testing.T, s *Set, f Fault) int {
	t.Helper()
	id, err := s.Add(f)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func heartbeat(node int32, clientID, group string) Request {
	return Request{Node: node, ClientID: clientID, Body: &kmsg.HeartbeatRequest{Group: group}, Image: image.New()}
}

func TestAddRefusesFaultsThatCannotFire(t *testing.T) {
	for want, f := range map[string]Fault{
		"does not serve the API with key 999":       {Key: 999, Action: DropRequest},
		"key 4 (LeaderAndISR)":                      {Key: kmsg.LeaderAndISR, Action: DropRequest},
		`the action "" is none of`:                  {},
		"fail needs an error code":                  {Action: Fail},
		"fail-after needs an error code":            {Action: FailAfter},
		"drop-request takes no error code":          {Action: DropRequest, Code: 7},
		"needs a positive delay, but got -1s":       {Action: Delay, Delay: -time.Second},
		"delay-response needs a positive delay":     {Action: DelayResponse},
		"fail takes no delay":                       {Action: Fail, Code: 7, Delay: time.Second},
		"to skip is negative":                       {Action: DropRequest, Skip: -1},
		"node id is negative":                       {Action: DropRequest, Node: new(int32(-1))},
		"partition is negative":                     {Action: DropRequest, Topic: "a", Partition: new(int32(-1))},
		"needs its topic":                           {Action: DropRequest, Partition: new(int32(0))},
		"Heartbeat cannot be limited to a topic":    {Key: kmsg.Heartbeat, Action: DropRequest, Topic: "a"},
		"Metadata cannot be limited to a partition": {Key: kmsg.Metadata, Action: DropRequest, Topic: "a", Partition: new(int32(0))},
		"Produce cannot be limited to a group":      {Action: DropRequest, Group: "a"},
	} {
		var s Set
		if _, err := s.Add(f); err == nil || !strings.Contains(err.Error(), want) || (&s).Armed() {
			t.Errorf("%v: got %v, want %q", f, err, want)
		}
	}
}

func TestAddRefusesATakenNameAndTooManyFaults(t *testing.T) {
	var s Set
	id := mustAdd(t, &s, Fault{Name: "a", Action: DropRequest})
	if _, err := s.Add(Fault{Name: "a", Action: DropResponse}); err == nil {
		t.Error("two faults have the same name")
	}
	for range maxFaults - 1 {
		mustAdd(t, &s, Fault{Action: DropRequest})
	}
	if _, err := s.Add(Fault{Action: DropRequest}); err == nil {
		t.Error("the set has no limit")
	}
	if !s.Remove(id) || s.Remove(id) {
		t.Error("Remove does not report whether the set had the fault")
	}
	mustAdd(t, &s, Fault{Name: "a", Action: DropResponse})
}

func TestTheOldestDueFaultFiresAndAllCountTheRequest(t *testing.T) {
	var fired []int
	s := &Set{OnFired: func(f Fired) { fired = append(fired, f.ID) }}
	late := mustAdd(t, s, Fault{Key: kmsg.Heartbeat, Action: DropRequest, Skip: 3})
	twice := mustAdd(t, s, Fault{Key: kmsg.Heartbeat, Action: DropResponse, Times: 2})
	var hits []bool
	for range 5 {
		hits = append(hits, s.Match(heartbeat(1, "", "g")) != nil)
	}
	if !slices.Equal(hits, []bool{true, true, false, true, false}) || !slices.Equal(fired, []int{twice, twice, late}) {
		t.Errorf("got the hits %v by %v", hits, fired)
	}
	if list := s.List(); list[0].Seen != 4 || list[0].Fired != 1 || list[1].Fired != 2 || s.Armed() {
		t.Errorf("got %+v, armed: %v", list, s.Armed())
	}
}

func TestEveryFilterHasToMatch(t *testing.T) {
	var got Fired
	s := &Set{OnFired: func(f Fired) { got = f }}
	id := mustAdd(t, s, Fault{Key: kmsg.Heartbeat, Action: DropRequest, Node: new(int32(0)), ClientID: "c", Group: "g"})
	other := heartbeat(0, "c", "g")
	other.Body = &kmsg.LeaveGroupRequest{Group: "g"}
	for _, r := range []Request{heartbeat(1, "c", "g"), heartbeat(0, "d", "g"), heartbeat(0, "c", "h"), other} {
		if s.Match(r) != nil {
			t.Errorf("%+v was hit", r)
		}
	}
	if s.Match(heartbeat(0, "c", "g")) == nil || got != (Fired{ID: id, Key: kmsg.Heartbeat, ClientID: "c"}) {
		t.Errorf("got %+v", got)
	}
}

func TestTimesHoldsAcrossConcurrentConnections(t *testing.T) {
	var (
		hits atomic.Int32
		all  sync.WaitGroup
		s    Set
	)
	s.OnFired = func(Fired) { hits.Add(int32(len(s.List()))) }
	mustAdd(t, &s, Fault{Key: kmsg.Heartbeat, Action: DropRequest, Times: 70})
	for node := range int32(8) {
		all.Go(func() {
			for range 50 {
				(&s).Match(heartbeat(node, "", "g"))
			}
		})
	}
	if all.Wait(); hits.Load() != 70 {
		t.Errorf("got %d hits, want 70", hits.Load())
	}
}

func TestNamesAreKafkasInAnyLetterCase(t *testing.T) {
	for text, want := range map[string]kmsg.Key{
		"produce": 0, "LIST_OFFSETS": 2, "InitProducerId": 22, "8": 8, "AlterPartitionReassignments": 45,
	} {
		if got, err := ParseKey(text); got != want || err != nil {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
	for text, want := range map[string]protocol.Code{"not_leader_for_partition": 6, "RequestTimedOut": 7, "-1": -1, "999": 999} {
		if got, err := ParseCode(text); got != want || err != nil {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
	for code := protocol.UnknownServerError; code <= protocol.ControllerIDNotRegistered+1; code++ {
		if got, err := ParseCode(code.String()); got != code || err != nil {
			t.Errorf("%v: got %v, %v", code, got, err)
		}
	}
	for _, text := range []string{"", "Unknown", "70000"} {
		_, keyErr := ParseKey(text)
		_, codeErr := ParseCode(text)
		if _, err := ParseAction(text); err == nil || keyErr == nil || codeErr == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
