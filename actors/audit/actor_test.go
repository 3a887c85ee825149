//test:race

package audit_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestMain(m *testing.M) { kittest.VerifyMain(m) }

// page is a log that tests read.
type page struct {
	mu    sync.Mutex
	lines []map[string]any
}

func (p *page) Write(b []byte) (int, error) {
	line := map[string]any{}
	if err := json.Unmarshal(b, &line); err != nil {
		return 0, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lines = append(p.lines, line)
	return len(b), nil
}

func (p *page) all() []map[string]any {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lines[:len(p.lines):len(p.lines)]
}

// told returns how many events the log tells of: those with lines, and those that it says were left out.
func (p *page) told() (recorded, left int) {
	for _, line := range p.all() {
		switch count, omitted := line["count"].(float64); {
		case line["audit"] == nil:
		case omitted:
			left += int(count)
		default:
			recorded++
		}
	}
	return recorded, left
}

// node is a broker that builds its actor anew whenever it has failed.
type node struct {
	*requesttest.Broker
	t      *testing.T
	id     int32
	system *kit.System
	clock  *kittest.Clock
	faults *kit.Faults
	log    page
	meta   *kittest.Probe
	topic  *audit.Topic
	client request.Client
}

func newNode(t *testing.T, id int32, on bool) *node {
	n := &node{
		Broker: requesttest.New(t, vfs.NewMem()), t: t, id: id, clock: kittest.NewClock(), faults: &kit.Faults{},
		client: request.Client{ID: "c-1", Host: "10.0.0.7", Listener: "outside", Principal: "User:ann"},
	}
	n.system = kit.NewSystem(kit.SystemConfig{Clock: n.clock, Faults: n.faults, Logger: zerolog.Nop()})
	t.Cleanup(n.system.Shutdown)
	n.meta = kittest.NewProbe(n.system, "metadata")
	n.topic = &audit.Topic{On: func() bool { return on }, Image: n.Env.Image, Replicas: n.Env.Replicas, Metadata: n.meta.Address}
	return n
}

// start starts the actor, with a parent as the broker has one.
func (n *node) start() kit.Address {
	options := audit.Options{Node: n.id, Topic: n.topic, Log: zerolog.New(&n.log)}
	var there atomic.Bool
	parent := n.system.Spawn("broker", kit.Spec{New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			switch c.Message().(type) {
			case begin, kit.Terminated:
				c.Spawn(audit.Name, audit.Spec(options))
				there.Store(true)
			}
		})
	}})
	who := parent.Child(audit.Name)
	options.Recorder = audit.NewRecorder(who)
	n.Env.Audit, n.Env.Now = options.Recorder, n.clock.Now
	parent.Tell(begin{})
	n.Eventually(there.Load)
	return who
}

// begin makes the parent build the actor.
type begin struct{}

func (n *node) change(i int) {
	n.Env.Record(n.client, audit.Changed, "CreateTopics", protocol.None, fmt.Sprint("TOPIC:", i))
}

// records returns the values in the topic.
func (n *node) records() (all []audit.Record) {
	n.t.Helper()
	view := n.Replica(image.AuditTopic, 0).View()
	var reader coordinatorkit.LogReader
	for next := protocol.Offset(0); next < view.End(); {
		var err error
		next, err = reader.ReadChunk(view, next, view.End(), func(b batch.Batch) error {
			return b.Records(func(r batch.Record) bool {
				var one audit.Record
				if err := json.Unmarshal(r.Value, &one); err != nil {
					n.t.Fatal(err)
				}
				all = append(all, one)
				return true
			})
		})
		if err != nil {
			n.t.Fatal(err)
		}
	}
	return all
}

func TestALineSaysWhoDidWhat(t *testing.T) {
	n := newNode(t, 1, false)
	n.start()
	n.Env.Record(n.client, audit.LoggedIn, "PLAIN", protocol.None)
	n.Env.Record(n.client, audit.Refused, "WRITE", protocol.TopicAuthorizationFailed, "TOPIC:orders")
	n.Eventually(func() bool { return len(n.log.all()) == 2 })
	want := map[string]any{
		"level": "warn", "audit": "refusal", "principal": "User:ann", "host": "10.0.0.7", "listener": "outside",
		"client": "c-1", "action": "WRITE", "resources": []any{"TOPIC:orders"},
		"outcome": "TOPIC_AUTHORIZATION_FAILED", "message": "client lacks a permission",
	}
	if got := n.log.all()[1]; fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if first := n.log.all()[0]; first["audit"] != "login" || first["outcome"] != "done" {
		t.Errorf("got %v, want a login", first)
	}
}

// TestTheTopicIsMadeWithTheFirstRecord, and has what the log has.
func TestTheTopicIsMadeWithTheFirstRecord(t *testing.T) {
	n := newNode(t, 1, true)
	n.start()
	n.change(0)
	n.Eventually(func() bool { // the line comes before the timer is set
		due, set := n.clock.Next()
		return len(n.log.all()) == 1 && set && due.Sub(n.clock.Now()) <= time.Second
	})
	n.clock.Advance(time.Second)
	asked := kittest.Expect[metadata.Submit](t, n.meta, kittest.Deadline)
	create := asked.Request.(controller.CreateTopic)
	if create.Name != image.AuditTopic || create.Partitions != 1 || *create.Configs["retention.bytes"] == "" {
		t.Fatalf("got %+v", create)
	}
	n.CreateTopic(image.AuditTopic, 1, nil)
	asked.ReplyTo.Tell(metadata.Submitted{Token: asked.Token})
	n.change(1)
	n.Eventually(func() bool {
		n.clock.Advance(time.Second)
		return len(n.records()) == 2
	})
	got := n.records()[1]
	if got.Node != 1 || got.Number != 2 || got.Principal != "User:ann" || got.Resources[0] != "TOPIC:1" ||
		got.Kind != "change" || got.Outcome != "done" {
		t.Errorf("got %+v", got)
	}
}

// TestRecordsGoToTheLeader, which need not record anything itself.
func TestRecordsGoToTheLeader(t *testing.T) {
	leader, follower := newNode(t, 1, false), newNode(t, 2, true)
	at := leader.start()
	for _, n := range []*node{leader, follower} {
		n.CreateTopic(image.AuditTopic, 1, nil)
	}
	follower.topic.Replicas = partition.NewTable() // it has no replica
	follower.topic.Leaders = partition.NewLeaders()
	kept, _ := follower.Env.Image().Topic(image.AuditTopic).Partition(0)
	follower.topic.Leaders.Learn(kept.Group, &partition.Leadership{Node: 1, Epoch: 1, Ready: true}, 1)
	lost := 2 // calls
	follower.topic.Links = links(func(call link.Call) {
		if lost--; lost >= 0 {
			call.Refuse(link.ErrDown)
			return
		}
		at.Tell(link.Incoming{
			From: 2, Service: call.Service, Body: call.Body, Token: 7,
			ReplyTo: kit.AddressFor("answer", func(m any) {
				answer := m.(link.Answer)
				call.ReplyTo.Tell(link.Returned{Token: call.Token, Err: answer.Err})
			}),
		})
	})
	follower.start()
	for i := range 100 {
		follower.change(i)
	}
	leader.Eventually(func() bool {
		follower.clock.Advance(time.Second)
		return len(leader.records()) == 100
	})
	for i, one := range leader.records() {
		if one.Node != 2 || one.Number != uint64(i+1) {
			t.Fatalf("got %+v as record %d", one, i)
		}
	}
}

// links are those to the other node.
type links func(link.Call)

func (l links) Link(int32) kit.Address {
	return kit.AddressFor("link", func(m any) { l(m.(link.Call)) })
}

// TestNoEventIsForgottenByACrash: each is in the log, or is counted there as left out. Those in the topic are
// in the log, and after the crashes records go there again.
func TestNoEventIsForgottenByACrash(t *testing.T) {
	n := newNode(t, 1, true)
	n.CreateTopic(image.AuditTopic, 1, nil)
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	for _, at := range []kit.Point{kit.Before, kit.Middle, kit.After} {
		if _, err := n.faults.Add(kit.Fault{
			Path: "broker/audit", OneIn: 20, Seed: seed, Times: -1, Point: at,
		}); err != nil {
			t.Fatal(err)
		}
	}
	var struck atomic.Int64
	n.faults.OnStruck = func(kit.Struck) { struck.Add(1) }
	n.start()
	events := 0
	n.Eventually(func() bool {
		n.change(events)
		n.clock.Advance(time.Second)
		events++
		return struck.Load() >= 10
	})
	n.faults.Clear()
	n.Eventually(func() bool {
		n.clock.Advance(time.Minute)
		recorded, left := n.log.told()
		return recorded+left >= events
	})
	// An event at which the actor fails after it has written the line is counted as left out, too.
	recorded, left := n.log.told()
	if t.Logf("%d lines, %d events left out, of %d", recorded, left, events); recorded > events {
		t.Error("want no event twice")
	}
	n.change(events)
	n.Eventually(func() bool {
		n.clock.Advance(time.Second)
		all := n.records()
		return len(all) > 0 && len(all[len(all)-1].Resources) > 0 && all[len(all)-1].Resources[0] == fmt.Sprint("TOPIC:", events)
	})
}

// TestATopicThatCannotBeWrittenCostsBoundedMemory, and the log says what is missing there.
func TestATopicThatCannotBeWrittenCostsBoundedMemory(t *testing.T) {
	n := newNode(t, 1, true)
	n.CreateTopic(image.AuditTopic, 1, nil)
	refusal := errors.New("no")
	n.Cores[image.AuditTopic+"-0"].Refuse.Store(&refusal)
	n.start()
	big := make([]string, 40)
	for i := range big {
		big[i] = strings.Repeat("x", 250)
	}
	missing := func() bool {
		for _, line := range n.log.all() {
			if text, _ := line["message"].(string); strings.Contains(text, "not in the topic") {
				return true
			}
		}
		return false
	}
	n.Eventually(func() bool {
		n.Env.Record(n.client, audit.Changed, "CreateTopics", protocol.None, big...)
		n.clock.Advance(time.Second)
		return missing()
	})
}

// discard is a log that nobody reads.
var discard = zerolog.New(&bytes.Buffer{}).Level(zerolog.Disabled)

// BenchmarkRecord shows what a request waits for: "nobody" where nothing is recorded.
func BenchmarkRecord(b *testing.B) {
	system := kit.NewSystem(kit.SystemConfig{Logger: zerolog.Nop()})
	defer system.Shutdown()
	recorder := audit.NewRecorder(system.Spawn(audit.Name, audit.Spec(audit.Options{
		Recorder: audit.NewRecorder(kit.Address{}), Topic: &audit.Topic{On: func() bool { return false }}, Log: discard,
	})))
	client := request.Client{ID: "c-1", Host: "10.0.0.7", Listener: "outside", Principal: "User:ann"}
	for name, to := range map[string]*audit.Recorder{"nobody": nil, "actor": recorder} {
		b.Run(name, func(b *testing.B) {
			env := request.Env{Now: time.Now, Audit: to}
			b.ReportAllocs()
			for b.Loop() {
				env.Record(client, audit.Refused, "WRITE", protocol.TopicAuthorizationFailed, "TOPIC:orders")
			}
		})
	}
}
