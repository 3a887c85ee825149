package chroniktest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// Process is one run of a program of Broker.Go or Broker.Embed. A kill takes away all that the program has
// got from it. Go cannot stop a goroutine, so the program must pass Context to whatever has an effect
// outside, such as Ledger.Save. It is safe for concurrent use.
type Process struct {
	// Settings and Options are the arguments for broker.Props under Broker.Embed. The options give the node
	// the disk, the network, the clock, the log and the faults of the test.
	Settings config.Config
	Options  []broker.Option

	of      *Broker
	name    string
	context context.Context
	cancel  context.CancelFunc
	network testcluster.TrackedNetwork

	stopping  context.Context // comes from context
	beginStop context.CancelFunc

	mu      sync.Mutex
	system  *actor.ActorSystem // is nil until it is used
	actors  []*actor.PID
	roots   []kit.Address // are those of the trees of Props, Remote, Group and Workers
	clients []*kgo.Client
}

// programKey is the key of the *Program in the context of a process, by which Ledger.Save finds its faults.
type programKey struct{}

// newProcess takes nil as the program of an embedded node.
func (b *Broker) newProcess(name string, host *memnet.Host, program *Program) *Process {
	p := &Process{of: b, name: name}
	p.context, p.cancel = context.WithCancel(context.WithValue(context.Background(), programKey{}, program))
	p.stopping, p.beginStop = context.WithCancel(p.context)
	p.network.Network = b.clientNetwork(host)
	return p
}

// Context ends when the process is killed or has exited.
func (p *Process) Context() context.Context { return p.context }

// Stopping ends when the process should stop in order, as the context of signal.NotifyContext does at
// SIGTERM. Context and the connections last until main has returned. Stopping also ends with Context.
func (p *Process) Stopping() context.Context { return p.stopping }

// Dial is like Broker.Dial, for a client of this process.
func (p *Process) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return p.network.DialContext(ctx, network, address)
}

// Client is like Broker.Client, for a client of this process. Its client id is the name of the program, and
// it is closed when the process ends. Client panics if the options are invalid.
func (p *Process) Client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(p.ClientOptions(options...)...)
	if err != nil {
		panic(fmt.Sprint("make a client: ", err))
	}
	return client
}

// ClientOptions returns the options of Client, followed by options. It is for a program that makes its own
// client or a kgo.GroupTransactSession. That client is closed with the process too.
func (p *Process) ClientOptions(options ...kgo.Opt) []kgo.Opt {
	own := []kgo.Opt{kgo.ClientID(p.name), kgo.WithHooks(clientCollector{p})}
	return p.of.clientOptions(p.context, p.Dial, append(own, options...))
}

// clientCollector adds each new client to its process.
type clientCollector struct{ process *Process }

// OnNewClient implements kgo.HookNewClient.
func (c clientCollector) OnNewClient(client *kgo.Client) {
	c.process.mu.Lock()
	defer c.process.mu.Unlock()
	c.process.clients = append(c.process.clients, client)
}

// Kafka returns the Props for the actor that broker.Send, broker.Group and broker.Workers use. Under
// Broker.Embed that is broker.Props with Settings and Options, and otherwise broker.Remote.
func (p *Process) Kafka() *actor.Props {
	if p.Options != nil {
		return broker.Props(p.Settings, p.Options...)
	}
	return broker.Remote(broker.RemoteOptions{Seeds: p.of.Addrs(), Dial: p.Dial, ClientID: p.name})
}

// deadLetterPause is the lifetime of the goroutine that protoactor starts for a dead letter.
const deadLetterPause = time.Microsecond

// System returns the actor system of the process, which logs warnings and errors to the broker's log. Use
// Spawn for its top-level actors.
func (p *Process) System() *actor.ActorSystem {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.system == nil {
		log := zerolog.New(&p.of.cluster.Log).Level(zerolog.WarnLevel).With().Str("program", p.name).Logger()
		p.system = actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
			return slog.New(zerolog.NewSlogHandler(log))
		}), actor.WithDeadLetterThrottleInterval(deadLetterPause))
		p.of.instrument(p.system, p.addRoot)
	}
	return p.system
}

// Spawn starts a top-level actor in System, which is stopped when the process ends. The actors of each run
// are named <program>-1, <program>-2 and so on.
func (p *Process) Spawn(props *actor.Props) *actor.PID {
	system := p.System()
	p.mu.Lock()
	p.actors = append(p.actors, system.NewLocalPID(fmt.Sprintf("%s-%d", p.name, len(p.actors)+1)))
	pid := p.actors[len(p.actors)-1]
	p.mu.Unlock()
	if _, err := system.Root.SpawnNamed(props, pid.Id); err != nil {
		panic(fmt.Sprint("spawn an actor: ", err))
	}
	if p.context.Err() != nil {
		system.Root.Stop(pid)
	}
	return pid
}

// Attach lets the targets Producer, Member and Child reach the actors of broker.Remote, broker.Group and
// broker.Workers in an actor system of the test. Call it before the system has actors. The systems of Go and
// Embed are attached already.
func (b *Broker) Attach(system *actor.ActorSystem) { b.instrument(system, func(kit.Address) {}) }

func (b *Broker) instrument(system *actor.ActorSystem, onRoot func(kit.Address)) {
	kit.Instrument(system, &b.application, func(who kit.Address, message any) {
		if _, is := message.(kit.Started); !is {
			return
		}
		b.faults.onActorStarted(nil, who.ID())
		if b.chaos != nil {
			b.chaos.noteActor(who.Name())
		}
		if who.Name() == "group" || who.Name() == "remote" {
			onRoot(who)
		}
	})
}

// addRoot lets kill stop a tree at once. Stopped by its host, the tree would first finish its work.
func (p *Process) addRoot(root kit.Address) {
	p.mu.Lock()
	p.roots = slices.DeleteFunc(p.roots, func(old kit.Address) bool { return isClosed(old.Done()) })
	p.roots = append(p.roots, root)
	p.mu.Unlock()
	if p.context.Err() != nil {
		root.Tell(broker.Stop{Within: -1})
	}
}

// kill does not wait for anything, and may be called again.
func (p *Process) kill() {
	p.network.CloseAll()
	p.cancel()
	p.mu.Lock()
	system, actors, roots := p.system, slices.Clone(p.actors), slices.Clone(p.roots)
	p.mu.Unlock()
	for _, pid := range actors {
		system.Root.Stop(pid)
	}
	for _, root := range roots {
		root.Tell(broker.Stop{Within: -1})
	}
}

// run calls main, and returns when the process has ended and its resources are released.
func (p *Process) run(main func(*Process) error) (killed bool, err error) {
	returned := make(chan error)
	go p.call(main, returned)
	err = p.awaitMain(returned)
	p.mu.Lock()
	hasActors := len(p.actors) > 0
	p.mu.Unlock()
	if err == nil && hasActors {
		<-p.stopping.Done()
	}
	if p.stopping.Err() != nil {
		p.stopInOrder()
	}
	killed = p.context.Err() != nil || p.stopping.Err() != nil // A context ends before its children do.
	if errors.Is(err, errAborted) {
		killed, err = false, nil
	}
	p.kill()
	p.release()
	return killed, err
}

// stopInOrder stops the actors, the last one first, and closes the clients while their connections still
// work. It does nothing for a process that is killed.
func (p *Process) stopInOrder() {
	p.mu.Lock()
	system, actors := p.system, slices.Clone(p.actors)
	p.mu.Unlock()
	for _, pid := range slices.Backward(actors) {
		if p.context.Err() == nil {
			_ = system.Root.StopFuture(pid).Wait() // The kill that follows ends an actor that takes too long.
		}
	}
	if p.context.Err() == nil {
		p.closeClients()
	}
}

// returnTime is how long main may take to return after a kill, before its clients are closed under it.
const returnTime = time.Second

// awaitMain returns the result of main. The end of a client's context does not fail the records that an
// idempotent producer has sent, so main may wait for them until its clients are closed.
func (p *Process) awaitMain(returned <-chan error) error {
	select {
	case err := <-returned:
		return err
	case <-p.context.Done():
	}
	for end := time.Now().Add(testcluster.KillTimeout); time.Now().Before(end); p.closeClients() {
		select {
		case err := <-returned:
			return err
		case <-time.After(returnTime):
		}
	}
	return <-returned // The end of the test reports a program that never returns.
}

func (p *Process) closeClients() {
	p.mu.Lock()
	clients := p.clients
	p.clients = nil
	p.mu.Unlock()
	for _, client := range clients {
		client.CloseAllowingRebalance()
	}
}

// errAborted ends a run that has failed the test already. The program then counts as finished.
var errAborted = errors.New("main has panicked or called t.Fatal")

// call needs a goroutine of its own, because t.Fatal in main ends the goroutine.
func (p *Process) call(main func(*Process) error, returned chan<- error) {
	err := errAborted
	defer func() {
		if reason := recover(); reason != nil {
			p.of.t.Errorf("chroniktest: program %s has panicked: %v\n%s", p.name, reason, debug.Stack())
		}
		returned <- err
	}()
	err = main(p)
}

func (p *Process) release() {
	p.mu.Lock()
	system, actors := p.system, slices.Clone(p.actors)
	p.mu.Unlock()
	p.closeClients()
	for _, pid := range actors {
		_ = system.Root.StopFuture(pid).Wait() // The leak check reports an actor that never stops.
	}
	if system != nil && !system.IsStopped() {
		system.Shutdown()
		time.Sleep(2 * deadLetterPause)
	}
}
