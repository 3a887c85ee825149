package health

import (
	"encoding/json"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/throttle"
)

// Config connects a Monitor to its node. The functions are called on any goroutine, one at a time. They must
// not wait for an actor or a disk.
type Config struct {
	Node   int32
	Limits Limits
	System *kit.System
	Log    zerolog.Logger
	Sample func() Sample
	// Needed says why the cluster cannot do without this node during a restart, or returns "".
	Needed func(stalled bool) string
	// Changed is called with each new View.
	Changed func(Changed)
	// Fenced is called after a hang has ended an actor that may have kept the requests of several callers.
	Fenced func()
	// Paused, which may be nil, is called after the process has not run for a while.
	Paused func(length time.Duration)
	// MoveLimit is the rate in bytes per second at which this node accepts moves. The pings tell the peers of
	// it.
	MoveLimit int64
	// Loads, which may be nil, is called at each step for this node and for each peer whose pings arrive.
	Loads func(now time.Time, node int32, load throttle.Load)
}

// Monitor keeps the View of one node up to date. It is safe for concurrent use. A nil Monitor has an empty
// View, in which all nodes are Healthy.
type Monitor struct {
	config Config
	clock  kit.Clock
	view   atomic.Pointer[View]
	steps  atomic.Uint64
	// stepTime is last for readers that must not wait for the lock. It is nil unless the Monitor runs.
	stepTime atomic.Pointer[time.Time]

	mu      sync.Mutex
	model   model
	encoded report // the content of body
	body    []byte
	last    time.Time // of the last step
	timer   kit.Timer // nil unless the Monitor runs
}

const (
	// minStep makes every second round of pings a step.
	minStep = link.BeatEvery * 3 / 2
	// timerEvery is the interval of the steps of a node without links.
	timerEvery = time.Second
	// minPause is the gap between two steps that shows that the process has not run.
	minPause = 2 * timerEvery
)

// NewMonitor returns a Monitor that does nothing before Start.
func NewMonitor(config Config) *Monitor {
	m := &Monitor{
		config: config, clock: config.System.ProgressClock(), body: []byte("{}"),
		model: model{node: config.Node, limits: config.Limits, needed: config.Needed},
	}
	m.model.own.MoveLimit = config.MoveLimit
	m.view.Store(m.model.view())
	return m
}

// Start begins the observation.
func (m *Monitor) Start() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.last = m.clock.Now()
	m.stepTime.Store(new(m.last))
	m.schedule()
}

// Stop ends the observation. The last View stays.
func (m *Monitor) Stop() {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.timer != nil {
		m.timer.Stop()
		m.timer = nil
		m.stepTime.Store(nil)
	}
}

// View returns the health of all nodes.
func (m *Monitor) View() *View {
	if m == nil {
		return &emptyView
	}
	return m.view.Load()
}

// Grade returns the grade of a node.
func (m *Monitor) Grade(node int32) Grade { return m.View().Node(node).Grade }

// Steps returns a number that grows at least once a second while the Monitor works.
func (m *Monitor) Steps() uint64 { return m.steps.Load() }

// Beat is link.Options.Health. Doing the work here saves an idle node from waking up for it.
func (m *Monitor) Beat() (body []byte) {
	m.update(func() bool {
		stepped := m.maybeStep()
		body = m.body
		return stepped
	})
	return body
}

// Service returns the receiver for link.ServiceHealth.
func (m *Monitor) Service() kit.Address {
	return kit.AddressFor("health", func(message any) {
		if notice, is := message.(link.Noticed); is {
			m.update(func() bool { return m.model.receive(notice.From, notice.Body) })
		}
	})
}

// schedule sets the timer to the next moment at which the periodic timers of actors fire.
func (m *Monitor) schedule() {
	now := m.clock.Now()
	m.timer = m.clock.AfterFunc(now.Truncate(timerEvery).Add(timerEvery+kit.Beat).Sub(now), func() {
		m.update(func() bool {
			if m.timer != nil {
				m.schedule()
			}
			return m.maybeStep()
		})
	})
}

// update calls change under the lock, and publishes the View if change returns true. It logs without the
// lock, since the log may be what hangs.
func (m *Monitor) update(change func() bool) {
	if changed := m.publish(change); changed.After != nil {
		m.log(changed)
	}
}

func (m *Monitor) publish(change func() bool) Changed {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !change() || m.timer == nil {
		return Changed{}
	}
	changed := Changed{m.View(), m.model.view()}
	if reflect.DeepEqual(changed.Before, changed.After) {
		return Changed{}
	}
	m.view.Store(changed.After)
	m.config.Changed(changed)
	return changed
}

func (m *Monitor) maybeStep() bool {
	now, system := m.clock.Now(), m.config.System
	elapsed := now.Sub(m.last)
	if m.timer == nil || 0 <= elapsed && elapsed < minStep {
		return false
	}
	in := input{
		Sample: m.config.Sample(), elapsed: max(elapsed, 0),
		turns: system.LongTurns(), failures: system.TakeFailures(), fenced: system.FencedTurns(),
	}
	if m.last = now; elapsed >= minPause {
		if in.elapsed, in.paused = 0, elapsed; m.config.Paused != nil {
			m.config.Paused(elapsed)
		}
	}
	changed := m.model.step(&in)
	m.reportLoads(now)
	m.steps.Add(1)
	m.stepTime.Store(new(now))
	if !changed {
		return false
	}
	system.SetDiskSlow(m.model.diskIsBusy())
	if !reflect.DeepEqual(&m.encoded, &m.model.own) {
		m.encoded = m.model.own
		m.body, _ = json.Marshal(&m.encoded) // A report has only numbers and strings.
	}
	if slices.ContainsFunc(in.failures, func(f kit.Failure) bool {
		return f.Hung && f.Policy.Affects >= kit.SomeCallers
	}) {
		m.config.Fenced()
	}
	return true
}

func (m *Monitor) reportLoads(now time.Time) {
	if m.config.Loads == nil {
		return
	}
	m.config.Loads(now, m.config.Node, m.model.own.load())
	for _, p := range m.model.peers {
		if p.report != nil {
			m.config.Loads(now, p.contact.Node, p.report.load())
		}
	}
}

// log tells of each new grade of a node, so that the log of any node says afterwards what has happened.
func (m *Monitor) log(changed Changed) {
	for _, node := range changed.After.Nodes {
		if node.Grade == changed.Before.Node(node.ID).Grade || node.Reach == Down {
			continue
		}
		line, text := m.config.Log.Info(), "node is healthy again"
		if node.Grade == OnProbation {
			line, text = line.Dur("for", node.Probation).Int("lapses", node.Lapses), "node is on probation"
		} else if node.Grade == Healthy && node.Probation > 0 {
			text = "node may lead during its probation, because too many nodes have one"
		} else if node.Grade > OnProbation {
			line, text = m.config.Log.Warn(), "node is unhealthy; its leaderships move to other nodes"
			if at := slices.IndexFunc(node.Causes, func(c Cause) bool { return c.Grade == node.Grade }); at >= 0 {
				line = line.Str("cause", "it "+node.Causes[at].Text)
			}
		}
		line.Int32("peer", node.ID).Stringer("grade", node.Grade).Msg(text)
	}
}
