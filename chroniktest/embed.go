package chroniktest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/backoff"
)

// Embed restarts each node inside a process of the application, with its data, and returns when all nodes
// serve. main must spawn the node with Process.Spawn: either Process.Kafka, or an actor that passes
// Process.Settings and Process.Options to broker.Props.
//
// From then on, Kill and Restart end and start the whole process, and call main again. All other faults apply
// as before. After a fatal error of the node, the application's supervisor decides. The test fails if main
// returns an error while its process runs.
func (b *Broker) Embed(main func(p *Process) error) {
	b.t.Helper()
	b.change(func() error {
		if err := each(b.nodes, (*node).kill); err != nil {
			return err
		}
		for _, n := range b.nodes {
			n.main = main
		}
		return each(b.nodes, (*node).start)
	})
}

// embedding returns what runs the node inside a process of the application.
func (n *node) embedding(run *nodeRun) testcluster.Embedding {
	main := n.main
	return func(ctx context.Context, options broker.Options, started func(error)) {
		b, process := n.of, n.of.newProcess(n.Hostname, n.Host(), nil)
		process.Settings, process.Options = options.Config, []broker.Option{func(o *broker.Options) {
			o.Log, o.FS, o.Network, o.Clock = options.Log, options.FS, options.Network, options.Clock
			o.Faults, o.RequestFaults = options.Faults, options.RequestFaults
			o.Trace = func(who kit.Address, message any) {
				options.Trace(who, message)
				if _, is := message.(kit.Started); is && who == run.rootActor() {
					process.addRoot(who)
				}
			}
		}}
		defer context.AfterFunc(ctx, process.kill)()
		b.spawn(func() {
			if killed, err := process.run(main); !killed && err != nil {
				b.t.Errorf("chroniktest: the program of node %d has exited: %v", options.Config.NodeID, err)
			}
		})
		started(run.awaitEmbedded(process.context))
		<-ctx.Done()
		process.kill()
		if root := run.rootActor(); !root.IsZero() { // The next start needs the lock of the data directory.
			select {
			case <-root.Done():
			case <-time.After(testcluster.KillTimeout):
			}
		}
	}
}

var errNotSpawned = errors.New(
	"the function of Embed has not spawned Process.Kafka, or broker.Props with Process.Options")

// awaitEmbedded returns when an embedded node serves. Its host may restart it meanwhile.
func (r *nodeRun) awaitEmbedded(process context.Context) error {
	ctx, cancel := context.WithTimeout(process, startTime)
	defer cancel()
	problem := errNotSpawned
	for failures := 0; ; failures++ {
		if root := r.rootActor(); !root.IsZero() {
			ready, err := ask[broker.Ready](ctx, root, func(replyTo kit.Address) any {
				return broker.Await{ReplyTo: replyTo}
			})
			if problem = cmp.Or(err, ready.Err); problem == nil {
				return nil
			}
		}
		if err := backoff.Sleep(ctx, retryBackoff.Pause(failures)); err != nil {
			return fmt.Errorf("%w (%w)", problem, err)
		}
	}
}
