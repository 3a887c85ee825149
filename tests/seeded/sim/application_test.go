package sim

import (
	"fmt"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/consumer"
	"github.com/chronik-go/chronik/actors/kafkaclient/producer"
	"github.com/chronik-go/chronik/actors/kit"
)

// application is one run of a program that has a producer and a member of each group. It is also the root
// actor, which restarts them after a panic as actors/broker does.
type application struct {
	load       *applications
	name       string
	instance   string // that of an application that has exited, or a new one; empty for dynamic members
	process    *process
	log        zerolog.Logger
	faults     kit.Faults
	root       kit.Address
	transports []*clientTransport
	home       int32 // the node whose network cuts it shares; 0 for none
	cutUntil   time.Time

	specs     map[string]kit.Spec
	producers int // how many were spawned
	draining  bool
	undrained int // the actors that owe a Drained
	drainErr  error
}

func newApplication(load *applications, id int32) *application {
	w := load.world
	a := &application{
		load: load, name: fmt.Sprintf("application-%d", id), home: w.scheduler.random.Int32N(4),
		process: &process{node: &node{world: w, id: id, disk: newDisk()}},
	}
	if load.static {
		for n := 1; a.instance == "" || load.runs(a.instance); n++ {
			a.instance = fmt.Sprint("instance-", n)
		}
	}
	w.log("%s starts", a.name)
	a.log = a.process.logger()
	a.faults.OnStruck = func(s kit.Struck) { w.log("%s: %s panics %s %s", a.name, s.Actor, s.Point, s.Message) }
	a.specs = map[string]kit.Spec{
		"producer": producer.Spec(a.newTransport(), producer.Options{
			Timeout:     pick(w, 3*time.Second, 15*time.Second, 0),
			BufferBytes: pick(w, 8<<10, 0),
			Compression: pick(w, "none", "none", "snappy"),
		}, &a.log),
		"member-jobs":   a.workers(),
		"member-audit":  a.member("audit", "", inputTopic, middleTopic),
		"member-first":  a.member("first", middleTopic, inputTopic),
		"member-second": a.member("second", outputTopic, middleTopic),
	}
	system := kit.NewSystem(kit.SystemConfig{
		Logger: a.log, Clock: clock{a.process}, Dispatcher: a.process, Trace: a.process.trace, Faults: &a.faults,
	})
	a.root = system.Spawn("application", kit.Spec{New: func() kit.Actor { return a }})
	return a
}

// pick draws one of the values.
func pick[T any](w *world, values ...T) T { return values[w.scheduler.random.IntN(len(values))] }

func (a *application) newTransport() *clientTransport {
	t := &clientTransport{application: a, rotation: max(int(a.home)-1, 0)}
	a.transports = append(a.transports, t)
	return t
}

func (a *application) reaches(node int32) bool {
	w := a.load.world
	return !w.wire.blocked[[2]int32{a.home, node}] && (w.nemesis.over || !w.scheduler.now.Before(a.cutUntil))
}

// member returns a member that copies its topics to output exactly once. Without an output, it processes
// them at least once.
func (a *application) member(group, output string, topics ...string) kit.Spec {
	w, log := a.load.world, a.log.With().Str("group", group).Logger()
	return consumer.Spec(consumer.Options{
		Transport: a.newTransport(), Log: &log, Group: group, Topics: topics, ExactlyOnce: output != "",
		MaxRecords: pick(w, 3, 20, 0), HandoverTimeout: pick(w, 10*time.Second, time.Minute),
		BatchTimeout: pick(w, 0, 5*time.Second),
		Child: func(kafkaclient.Partition) kit.Spec {
			return kit.Spec{New: func() kit.Actor { return &batchHandler{load: a.load, output: output} }}
		},
	})
}

// Receive implements kit.Actor.
func (a *application) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		for name := range kit.InOrder(a.specs) {
			a.spawn(c, name)
		}
		a.produce(c)
	case kafkaclient.Continuation:
		m(c)
	case producer.Sent:
		a.load.onSent(m)
	case kafkaclient.MemberEvent:
		if m.Kind == kafkaclient.RecordsLost {
			a.load.world.violate("%s reports lost records in %s: %v", a.name, m.Partition, m.Err)
		}
	case kit.Terminated:
		c.After(20*time.Millisecond, kafkaclient.Continuation(func(c *kit.Context) { a.spawn(c, m.Who.Name()) }))
	case kafkaclient.Drain:
		a.onDrain(c, m.Within)
	case kafkaclient.Drained:
		if m.Err != nil {
			a.drainErr = m.Err
		}
		if a.undrained--; a.undrained == 0 {
			a.load.checkReplies(a)
			a.exit(fmt.Sprintf("has drained (%v)", a.drainErr))
		}
	}
}

func (a *application) spawn(c *kit.Context, name string) {
	if a.draining {
		return
	}
	if c.Spawn(name, a.specs[name]); name == "producer" {
		a.producers++
	}
}

// produce sends records in bursts, so that several batches are in flight.
func (a *application) produce(c *kit.Context) {
	w := a.load.world
	if a.draining || w.nemesis.over {
		return
	}
	for range pick(w, 1, 1, 2, 6) {
		a.send(pick(w, 0, 1, 2, 3), pick(w, 0, 0, 0, 100, 100, smallBatchLimit))
	}
	pause := pick(w, 300*time.Microsecond, time.Millisecond, 10*time.Millisecond, 5*time.Second)
	c.After(w.scheduler.about(pause), kafkaclient.Continuation(a.produce))
}

// send sends one record. Each producer has its own keys.
func (a *application) send(key, padding int) {
	id := len(a.load.sends)
	a.load.sends = append(a.load.sends, sendOutcome{by: a})
	a.root.Child("producer").Tell(producer.Send{
		Topic: inputTopic, Key: fmt.Appendf(nil, "%s.%d.%d", a.name, a.producers, key),
		Value: fmt.Appendf(nil, "%d|%s", id, strings.Repeat("x", padding)), ReplyTo: a.root, Token: uint64(id),
	})
}

func (a *application) onDrain(c *kit.Context, within time.Duration) {
	if a.draining {
		return
	}
	a.faults.Clear() // kit may answer a request twice if its receiver panics
	a.draining, a.undrained = true, len(a.specs)
	for name := range kit.InOrder(a.specs) {
		c.Self().Child(name).Tell(kafkaclient.Drain{Within: within, ReplyTo: c.Self()})
	}
}

// exit ends the process at once.
func (a *application) exit(why string) {
	w := a.load.world
	w.log("%s %s", a.name, why)
	a.process.dead, a.process.parked = true, nil
	w.scheduler.alarms.Drop(a.process)
	for _, t := range a.transports {
		t.close()
	}
	a.load.replace(a)
}

// batchHandler is the application's child for one partition. It sometimes panics, stalls, asks for a
// retry, or finishes only a part of its batch.
type batchHandler struct {
	load   *applications
	output string
	next   int64
}

// Receive implements kit.Actor.
func (h *batchHandler) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case consumer.Batch:
		c.After(h.load.handlingTime(), kafkaclient.Continuation(func(c *kit.Context) { h.process(c, m) }))
	case kafkaclient.Continuation:
		m(c)
	}
}

func (h *batchHandler) process(c *kit.Context, b consumer.Batch) {
	var output []producer.Send
	h.load.maybePanic()
	if h.load.strikes("child retries", 0.015) {
		c.Parent().Tell(b.Retry())
		return
	}
	count := len(b.Records)
	if h.load.strikes("child finishes a part", 0.05) {
		count = h.load.world.scheduler.random.IntN(count)
	}
	for i := range count {
		r := storedOf(b.Partition, &b.Records[i])
		if r.offset < h.next {
			h.load.world.violate("%s gets offset %d after %d", c.Self(), r.offset, h.next-1)
		}
		if h.next = r.offset + 1; h.output == "" {
			h.load.onProcessed(r)
			continue
		}
		output = append(output,
			producer.Send{Topic: h.output, Key: []byte(r.outputKey()), Value: fmt.Append(nil, r.id)})
	}
	if count < len(b.Records) {
		c.Parent().Tell(b.DoneBefore(b.Records[count].Offset, output...))
	} else {
		c.Parent().Tell(b.Done(output...))
	}
	h.load.maybePanic()
}
