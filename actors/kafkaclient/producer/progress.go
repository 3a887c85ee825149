package producer

import (
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

// maxQuietChecks is the number of checks, a second apart, for which records may wait without any request.
// That is several times the longest backoff.
const maxQuietChecks = 4

// progress is a Transport that counts, so that the producer notices a lost response or timer.
type progress struct {
	transport   kafkaclient.Transport
	inFlight    atomic.Int64
	responses   atomic.Uint64 // to Produce requests, counted when they are in the mailbox
	checks      kit.Timer     // nil while no record waits
	quietChecks int
}

// Send implements kafkaclient.Transport.
func (p *progress) Send(call kafkaclient.Call, done func(kmsg.Response, error)) {
	_, produces := call.Request.(*kmsg.ProduceRequest)
	p.quietChecks = 0
	p.inFlight.Add(1)
	p.transport.Send(call, func(response kmsg.Response, err error) {
		if done(response, err); produces {
			p.responses.Add(1)
		}
		p.inFlight.Add(-1)
	})
}

func (a *Actor) startChecks(c *kit.Context) {
	if p := &a.progress; p.checks == nil && a.writer.buffered > 0 {
		p.checks, p.quietChecks = c.Every(time.Second, kafkaclient.Continuation(a.check)), 0
	}
}

// check fails the actor if it waits for a lost message. The callers then get an error, and the next record
// starts a new producer.
func (a *Actor) check(c *kit.Context) {
	p := &a.progress
	if p.checks == nil {
		return // The message was already in the batch when the timer was stopped.
	}
	if a.writer.buffered == 0 {
		p.checks.Stop()
		p.checks = nil
		return
	}
	if p.inFlight.Load() == 0 {
		p.quietChecks++
	}
	responses := p.responses.Load()
	c.Self().Tell(kafkaclient.Continuation(func(c *kit.Context) { // It follows those responses.
		if a.writer.responses < responses || p.quietChecks >= maxQuietChecks {
			panic(&kit.HangError{Actor: c.Self().ID(), Doing: "waiting for a lost message", For: time.Second})
		}
	}))
}
