package health

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Limits are the settings of a node that decide on its health.
type Limits struct {
	Silence   time.Duration // A peer that is silent for this long is dead.
	ExitAfter time.Duration // A hang of this length calls for a restart; 0 or less means never.
}

// Sample has the measurements of this node that do not come from its actor system.
type Sample struct {
	Contacts []link.Contact
	Latency  time.Duration // of the WAL since the last sample; 0 if nothing was written
	Clients  time.Duration // the mean latency of produce requests since the last sample; 0 without any
	DiskFull bool
	// Disks are the further disks, always in the same order. Latency and DiskFull do not cover them.
	Disks []Disk
	// Defect is a failure that keeps the node from serving, as a Cause.Text, or "".
	Defect string
	// Controller is the node that leads the cluster. It is nil or negative if none is known.
	Controller *int32
}

// input is all that one step of the model gets to know.
type input struct {
	Sample
	elapsed  time.Duration // for how long the process has run since the last step
	paused   time.Duration // for how long it has not
	turns    []kit.LongTurn
	failures []kit.Failure
	fenced   int
}

// model is the state machine of a Monitor. It has no clock and no lock.
type model struct {
	node      int32
	limits    Limits
	needed    func(stalled bool) string // Config.Needed
	now       time.Duration             // for how long the process has run
	peers     []*peer
	own       report
	fullStep  time.Duration // the last step that was not idle
	hasNews   bool          // A report has changed since then.
	probation probation
	restart   *RestartError

	disks                 []disk
	wait, diskWait        window
	furtherWait           window // of the oldest call to a further disk that has not failed
	cutOffFor, hungFor    time.Duration
	slowerThanPeers, slow trend
	paused, restarted     event
	kept                  event // the last result of needed
	failures              []failure
}

// event is the last occurrence of something, with its description.
type event struct {
	at   time.Duration
	text string // "" if it has not occurred
}

func (e event) within(now, period time.Duration) bool { return e.text != "" && now-e.at < period }

// window has the largest value of each of the last seconds.
type window struct {
	values [3]time.Duration
	second int
}

// add records a value, and returns the largest one of the last two to three seconds.
func (w *window) add(now, value time.Duration) time.Duration {
	for w.second < int(now/time.Second) {
		w.second++
		w.values[w.second%len(w.values)] = 0
	}
	slot := &w.values[w.second%len(w.values)]
	*slot = max(*slot, value)
	return w.largest()
}

func (w *window) largest() time.Duration { return slices.Max(w.values[:]) }

// step advances the model, and updates the report of this node. It returns false if nothing can have changed.
func (m *model) step(in *input) bool {
	if m.now += in.elapsed; m.isIdle(in) {
		for i, p := range m.peers {
			p.contact = in.Contacts[i]
		}
		return false
	}
	m.fullStep, m.hasNews = m.now, false
	m.observeLinks(in.Contacts, in.elapsed)
	m.own.Links, m.own.Unwell, m.own.Controller = m.links(), m.unwell(), in.Controller
	further := m.observeDisks(in)
	causes := slices.DeleteFunc([]Cause{
		m.hungDisk(in, further), m.hungActor(in), m.failingActor(in), m.cutOff(in), m.fullDisk(in),
		m.slowWrites(in), m.brokenLink(), m.lastPause(in), m.lastRestart(),
	}, func(c Cause) bool { return c.Kind == "" || planted.HideToleratedCauses && c.Tolerated != "" })
	if in.Clients > 0 || m.own.latency() == 0 {
		m.own.Clients = in.Clients
	}
	m.own.Grade, m.own.Causes = Healthy, nil
	for _, cause := range causes {
		m.own.Grade, m.own.Causes = max(m.own.Grade, cause.Grade), append(m.own.Causes, cause)
	}
	if m.probation.observe(m.now, m.own.Grade >= Impaired) > 0 {
		m.own.Grade = max(m.own.Grade, OnProbation)
	}
	m.planRestart(in)
	return true
}

// idleStepEvery is how often an idle node does all the work of a step, by which probations end.
const idleStepEvery = 2 * time.Second

// isIdle reports whether a node that was well has measured nothing, and has heard the same from all peers.
func (m *model) isIdle(in *input) bool {
	wasWell := m.own.Causes == nil && m.own.Wait == 0 && !m.hasNews && m.now-m.fullStep < idleStepEvery
	hasEvents := in.Latency+in.paused > 0 || in.DiskFull || in.Defect != "" || len(in.turns)+len(in.failures) > 0
	hasEvents = hasEvents || !m.disksAreIdle(in)
	return wasWell && !hasEvents && slices.EqualFunc(m.peers, in.Contacts, func(p *peer, now link.Contact) bool {
		isSame := now.Up && now.Node == p.contact.Node && now.Instance == p.contact.Instance
		return isSame && p.reach == Linked && p.mute == 0 && now.Pings != p.contact.Pings
	})
}

func (m *model) view() *View {
	view := &View{Self: m.node, Nodes: make([]Node, 1, 1+len(m.peers)), Restart: m.restart}
	view.Disks = m.diskStates()
	view.Nodes[0] = Node{
		ID: m.node, Reach: Linked, Grade: m.own.Grade, Causes: m.own.Causes,
		Probation: m.probation.observe(m.now, m.probation.lapsing), Lapses: m.probation.lapses,
	}
	for _, p := range m.peers {
		view.Nodes = append(view.Nodes, m.describe(p))
	}
	m.shareProbations(view)
	limitProbations(view)
	return view
}

// compare gives a cause its grade, if at least two peers and most of the running nodes are better.
func (m *model) compare(cause Cause, grade Grade, isBetter func(*report) bool) Cause {
	better, others := 0, 0
	for _, p := range m.peers {
		if p.reach == Linked && p.report != nil {
			if others++; isBetter(p.report) {
				better++
			}
		}
	}
	switch {
	case better >= 2 && 2*better > others:
		cause.Grade = grade
	case len(m.peers) == 0:
		cause.Tolerated = "it is the only node"
	case others < 2:
		cause.Tolerated = "fewer than two other nodes are linked and report their health"
	default:
		cause.Tolerated = "the other nodes are no better"
	}
	return cause
}

// neededEvery limits the calls of Config.Needed, which looks at every partition.
const neededEvery = 2 * time.Second

// planRestart asks for a restart when one turn has hung for Limits.ExitAfter. That time starts anew while the
// restart of a peer comes first, so that no two nodes exit together.
func (m *model) planRestart(in *input) {
	var longest time.Duration
	for _, turn := range in.turns {
		if turn.Hung {
			longest = max(longest, turn.For)
		}
	}
	if in.fenced >= maxFencedTurns {
		longest = m.now
	}
	at := slices.IndexFunc(m.own.Causes, Cause.isHang)
	if m.hungFor = min(m.hungFor, longest); at < 0 || longest == 0 || m.limits.ExitAfter <= 0 {
		return
	}
	cause, obstacle := &m.own.Causes[at], m.restartObstacle()
	if m.hungFor += in.elapsed; obstacle != "" {
		m.hungFor = 0
	} else if m.hungFor >= m.limits.ExitAfter && m.restart == nil {
		if !m.kept.within(m.now, neededEvery) {
			m.kept = event{m.now, m.needed(m.own.Grade == Stalled)}
		}
		if obstacle = m.kept.text; obstacle == "" {
			m.restart = &RestartError{cause.Text}
		}
	}
	if cause.Tolerated == "" {
		cause.Tolerated = obstacle
	}
}

func (c Cause) isHang() bool { return c.Kind == DiskHangs || c.Kind == ActorHangs }

// restartObstacle says why the health of the peers rules out a restart, or returns "". Of several nodes with
// a hang, a stalled one restarts first, and otherwise the one with the lowest id.
func (m *model) restartObstacle() string {
	allHang := true
	for _, p := range m.peers {
		switch {
		case p.report == nil:
		case !slices.ContainsFunc(p.report.Causes, Cause.isHang):
			allHang = false
		case p.report.Wait >= minDiskHang, m.own.Grade != Stalled && p.contact.Node < m.node:
			return "another node hangs too"
		}
	}
	return m.compare(Cause{}, Stalled, func(*report) bool { return !allHang }).Tolerated
}
