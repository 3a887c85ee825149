package sim

import (
	"iter"
	"reflect"
	"slices"
	"strings"
	"time"

	kafka "github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/walactor"
)

// injector makes the turns of one process hang, panic or lose their message. A turn that may hang runs as a
// coroutine, which pauses in the Trace hook. To kit that is a blocked goroutine, which its watchdog has to
// find and to fence, while the scheduler still decides what runs when.
type injector struct {
	process *process
	faults  kit.Faults
	traps   []*trap
	running *coroutine   // the current turn, if it can hang
	paused  []*coroutine // in the order in which they paused
	current turnKind
	syncing map[turnKind]bool // the turns that have been seen to fsync
	spawned map[string]bool   // the kinds of all actors so far, including those that last for one request
	struck  bool              // A fault has hit an actor, so replicas and the node may give up.
	hung    bool              // An actor has hung, so the node may ask for a restart.
}

type turnKind struct {
	actor   string
	message reflect.Type
}

// trap is a fault that waits for the next message of an actor.
type trap struct {
	kind   string
	path   string // "": any actor of the kind
	times  int
	effect func(i *injector, who kit.Address) // runs in the turn, before the message is handled
}

func (t *trap) matches(who kit.Address) bool {
	return t.times > 0 && t.kind == actorKind(who) && (t.path == "" || t.path == who.ID())
}

func actorKind(who kit.Address) string {
	kind, _, _ := strings.Cut(who.Name(), "-")
	return kind
}

func newInjector(l *process) *injector {
	return &injector{process: l, syncing: map[turnKind]bool{}, spawned: map[string]bool{}}
}

func (i *injector) trapFor(who kit.Address) *trap {
	if at := slices.IndexFunc(i.traps, func(t *trap) bool { return t.matches(who) }); at >= 0 {
		return i.traps[at]
	}
	return nil
}

func (i *injector) isSlow(who kit.Address) bool {
	return i.process.node.disk.slow > 0 && walactor.IsWriter(actorKind(who))
}

// run runs a turn until it ends or hangs.
func (i *injector) run(who kit.Address, turn func()) {
	if disk := i.process.node.disk; !disk.hung && !disk.further.holds(who) && !i.isSlow(who) && i.trapFor(who) == nil {
		turn()
		return
	}
	c := new(coroutine)
	c.resume, _ = iter.Pull(func(yield func(struct{}) bool) {
		c.pause = yield
		turn()
	})
	i.resume(c)
}

func (i *injector) resume(c *coroutine) {
	i.paused = slices.DeleteFunc(i.paused, func(other *coroutine) bool { return other == c })
	i.running = c
	c.resume()
	i.running = nil
}

// intercept applies the faults that are due at a message.
func (i *injector) intercept(who kit.Address, message any) {
	disk, kind := i.process.node.disk, turnKind{actorKind(who), reflect.TypeOf(message)}
	if _, opens := message.(kafka.Open); opens { // process.connect relies on the accept loop that this starts.
		i.faults.Clear()
		return
	}
	i.spawned[kind.actor], i.current = true, kind
	if i.running != nil && !i.process.dead {
		if t := i.trapFor(who); t != nil {
			t.times--
			i.struck = true
			i.process.node.world.log("node %d: the fault hits %s at %T", i.process.node.id, who, message)
			t.effect(i, who)
		}
		if i.isSlow(who) {
			i.sleep(i.process.node.world.scheduler.between(disk.slow/2, disk.slow*3/2))
		}
		i.hangWhile(func() bool { return disk.hung && (i.syncing[kind] || walactor.IsWriter(kind.actor)) })
		i.hangWhile(func() bool { return disk.further.holds(who) })
	}
	i.current = kind // Other turns may have run meanwhile.
}

// sleep blocks the current turn for a time. If the process dies meanwhile, a panic ends the turn, so that it
// does not handle its message.
func (i *injector) sleep(d time.Duration) {
	c, l := i.running, i.process
	clock{l}.AfterFunc(d, func() { l.node.world.scheduler.schedule(turn{l, func() { i.resume(c) }}) })
	i.paused = append(i.paused, c)
	if c.pause(struct{}{}); l.dead {
		panic(errOff)
	}
}

// hangWhile blocks the current turn as long as a condition holds.
func (i *injector) hangWhile(holds func() bool) {
	for holds() {
		i.struck, i.hung = true, true
		i.sleep(i.process.node.world.scheduler.between(100*time.Millisecond, 300*time.Millisecond))
	}
}

// inject has kit apply a fault to the actor of the current turn.
func (i *injector) inject(who kit.Address, fault kit.Fault) {
	fault.Path = who.ID()
	id, err := i.faults.Add(fault)
	i.process.node.world.expect(err == nil, "the fault for %s is refused: %v", who, err)
	clock{i.process}.AfterFunc(time.Second, func() { i.faults.Remove(id) })
}

// release ends the paused turns of a dead process.
func (i *injector) release() {
	for i != nil && len(i.paused) > 0 {
		i.resume(i.paused[0])
	}
}

func (i *injector) hasStruck() bool { return i != nil && i.struck }
