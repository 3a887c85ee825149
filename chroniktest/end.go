package chroniktest

import (
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// end runs when the test ends. It reports the faults that have not fired, stops the programs and the nodes,
// and reports leaked clients and goroutines.
func (b *Broker) end() {
	if !b.t.Failed() {
		b.checkFaultsFired()
	}
	<-b.turn
	b.stop()
	for _, fault := range b.faults.list() {
		fault.end()
	}
	failed := b.t.Failed()
	var problems []error
	for _, n := range b.nodes {
		problems = append(problems, n.failure())
		if n.Embed != nil { // Its program may have clients.
			problems = append(problems, n.kill())
		}
	}
	if !failed {
		b.checkLeakedClients()
	}
	problems = append(problems, each(b.nodes, (*node).kill), b.awaitBackground())
	b.report(errors.Join(problems...))
	if !b.t.Failed() {
		b.checkLeakedGoroutines()
	}
	if b.t.Failed() && (b.chaos == nil || !b.chaos.shrinking) {
		b.printEvidence()
	}
}

// awaitBackground waits for the programs, and for the other goroutines of Broker.spawn.
func (b *Broker) awaitBackground() error {
	done := make(chan struct{})
	go func() {
		b.background.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-time.After(testcluster.KillTimeout):
		return fmt.Errorf("a program has not returned %v after Process.Context ended", testcluster.KillTimeout)
	}
}

// printEvidence prints the log and the timeline. Chaos prints the timeline last, and the log only on request,
// because the faults fill it with errors.
func (b *Broker) printEvidence() {
	if b.chaos == nil || b.chaos.printsLog {
		b.cluster.Log.PrintIfFailed(b.t)
	}
	if lines := b.timeline.String(); lines != "" && b.chaos == nil {
		b.t.Logf("the timeline of the faults:\n%s", lines)
	}
}
