package chaos

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/dev"
	"github.com/chronik-go/chronik/internal/chaos/process"
	"github.com/chronik-go/chronik/internal/chaos/relay"
)

const (
	// stopTime is how long the program may take for an orderly stop before it is killed.
	stopTime = 10 * time.Second
	// maxEarlyExits ends the wait for a program that exits again and again before its first request.
	maxEarlyExits = 3
	// maxOutputBytes is where the timeline cuts off a line of output.
	maxOutputBytes = 1000
)

// instance is one of the processes of the program, with its successors.
type instance struct {
	process.Service
	run    *run
	number int
	name   string
	link   relay.Link
	relays []*relay.Relay

	connected atomic.Bool // It has sent a request.
	works     atomic.Bool // It has fetched, or has produced if there is no feed.
	finished  atomic.Bool // It has exited with the status 0 by itself.
	exits     atomic.Int32
	fetchedAt atomic.Int64 // is when it got records that it has not committed or written yet, in Unix ns
	members   sync.Map     // has a member as the key for each session in a group
}

func (r *run) newInstance(number int) *instance {
	i := &instance{run: r, number: number, name: fmt.Sprint("program ", number)}
	i.Launch, i.OnExit, i.Pause = i.launch, i.onExit, restartPause
	return i
}

func (i *instance) launch() (*process.Process, error) {
	r := i.run
	command := exec.Command(r.Program[0], r.Program[1:]...)
	var addresses []string
	for _, toNode := range i.relays {
		addresses = append(addresses, toNode.Address)
	}
	command.Env = r.environment(addresses, fmt.Sprint("CHAOS_INSTANCE=", i.number))
	r.timeline.Add("start %s", i.name)
	i.fetchedAt.Store(0)
	return process.Start(command, process.Options{Scope: r.cluster.Scope, OnLine: r.output(i.name)})
}

// output returns a function that adds lines to the timeline.
func (r *run) output(source string) func(string) {
	return func(line string) {
		if len(line) > maxOutputBytes {
			line = line[:maxOutputBytes] + "..."
		}
		r.timeline.Output(source, line)
	}
}

func (i *instance) onExit(err error) (restart bool) {
	i.exits.Add(1)
	if i.finished.Store(err == nil); err == nil {
		i.run.timeline.Add("%s has finished with %s, and is not started again", i.name, dev.ExitText(err))
	} else {
		i.run.timeline.Add("%s has exited: %v", i.name, err)
	}
	go i.endSessions(i.takeMembers())
	return err != nil
}

// startProgram returns when all instances have connected, and one of them has begun its work. So a consumer
// that starts at the end of the topic misses no record of the feed.
func (r *run) startProgram() error {
	for _, n := range r.cluster.Nodes {
		r.openListeners(n, r.cluster.Server(n))
	}
	for _, i := range r.instances {
		if err := i.Start(); err != nil {
			return fmt.Errorf("start the program: %w", err)
		}
	}
	for _, i := range r.instances {
		r.await(r.Patience, func() bool {
			return i.connected.Load() || i.IsFinished() || i.exits.Load() >= maxEarlyExits
		})
		if !i.connected.Load() && i.exits.Load() > 0 {
			return fmt.Errorf("%s has exited before it has connected; the timeline has its output", i.name)
		}
		if !i.connected.Load() {
			return fmt.Errorf("%s has never connected; it has to take the addresses from $KAFKA_BOOTSTRAP_SERVERS, "+
				"without TLS or a login", i.name)
		}
	}
	works := func(i *instance) bool { return i.works.Load() }
	mayStart := func(i *instance) bool { return !i.IsFinished() && i.exits.Load() < maxEarlyExits }
	r.await(r.Patience, func() bool {
		return slices.ContainsFunc(r.instances, works) || !slices.ContainsFunc(r.instances, mayStart)
	})
	switch {
	case slices.ContainsFunc(r.instances, works):
		return nil
	case r.Feed != "":
		return fmt.Errorf("the program has never fetched; it has to consume the topic %q", r.Feed)
	}
	return errors.New("the program has connected, but has never produced a record")
}

// hasFinished reports whether all instances have exited for good by themselves.
func (r *run) hasFinished() bool {
	return !slices.ContainsFunc(r.instances, func(i *instance) bool { return !i.finished.Load() })
}

// confirmKill ends the run if the connections of a killed instance stay open. Its kills would prove nothing.
func (i *instance) confirmKill() {
	isConnected := func(toNode *relay.Relay) bool { return toNode.Connections() > 0 }
	if !i.run.await(i.run.Patience, func() bool { return !slices.ContainsFunc(i.relays, isConnected) }) {
		i.run.abort(fmt.Errorf("%s is still connected after SIGKILL; start it directly, and not in a container "+
			"or through a daemon", i.name))
	}
}

// stop sends SIGTERM to a process of the instance, and returns when it has ended.
func (i *instance) stop(running *process.Process) {
	if errors.Is(running.Stop(stopTime), process.ErrSlowStop) {
		i.run.timeline.Add("%s has not stopped within %v, and is killed", i.name, stopTime)
	}
}

// stopProgram ends all instances in order, so that they write what they have buffered.
func (r *run) stopProgram() {
	var stopping sync.WaitGroup
	for _, i := range r.instances {
		if running := i.Finish(); running != nil {
			r.timeline.Add("stop %s with SIGTERM, to read the result", i.name)
			stopping.Go(func() { i.stop(running) })
		}
	}
	stopping.Wait()
}
