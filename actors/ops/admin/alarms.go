package admin

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/events"
)

// Alarm is one cause of trouble with all that follows from it. Its texts are clauses that begin in lower
// case and have no full stop.
type Alarm struct {
	// Key identifies the cause, such as "unreachable/3". It stays the same while the consequences change.
	Key          string      `json:"key"`
	Kind         events.Kind `json:"kind,omitempty"`
	Text         string      `json:"text"`
	Consequences []string    `json:"consequences,omitempty"`
	Advice       string      `json:"advice,omitempty"`
	Nodes        []int32     `json:"nodes,omitempty"` // the nodes to look at, if they are known
	Cost         Cost        `json:"cost,omitempty"`  // the highest of the cause and its consequences
	// AllowsRestart says that /readyz?include=cluster ignores the alarm, because a rolling restart cannot make
	// it worse, or is its remedy.
	AllowsRestart bool `json:"allows_restart,omitempty"`
}

// AlarmOf returns an alarm without a key and a text, with what the table of kinds says.
func AlarmOf(kind events.Kind, nodes ...int32) Alarm {
	row := kind.Define()
	return Alarm{
		Kind: kind, Nodes: nodes, Cost: Cost(row.Cost), Advice: row.Advice,
		AllowsRestart: row.Traits&events.AllowsRestart != 0,
	}
}

// Saying returns the alarm with a key and a text.
func (a Alarm) Saying(key, text string) Alarm { a.Key, a.Text = key, text; return a }

// String returns the whole alarm as one sentence.
func (a Alarm) String() string {
	parts := append([]string{a.Text}, a.Consequences...)
	if a.Advice != "" {
		parts = append(parts, a.Advice)
	}
	return strings.Join(parts, "; ")
}

// ReportedKey begins the keys of the alarms that a component reports.
const ReportedKey = "reported/"

// For returns a copy of the alarm for each text that a component reports. Without a key, the text serves as
// one, so that it is listed once however many nodes report it.
func (a Alarm) For(texts ...string) (alarms []Alarm) {
	key := a.Key
	for _, text := range texts {
		if a.Key, a.Text = ReportedKey+cmp.Or(key, text), text; text != "" {
			alarms = append(alarms, a)
		}
	}
	return alarms
}

// Findings are the problems that only one node can see. Nodes send them to each other as JSON.
type Findings struct {
	Node         int32            `json:"node"`
	NotServing   string           `json:"not_serving,omitempty"`
	DiskFull     string           `json:"disk_full,omitempty"`
	FullDisks    []string         `json:"full_disks,omitempty"` // of a node whose other disks have space
	Offline      int              `json:"offline,omitempty"`    // replicas that the node has given up
	NoController bool             `json:"no_controller,omitempty"`
	BrokenLinks  map[int32]string `json:"broken_links,omitempty"` // the error of each link that is not up
	Alarms       []Alarm          `json:"alarms,omitempty"`
	Scrub        *ScrubStatus     `json:"scrub,omitempty"`

	// List is the whole list of problems. It is sent while a peer MissesNews, which shows it as its own.
	List    []Alarm `json:"list,omitempty"`
	Missing bool    `json:"-"` // The node is linked, and its findings are overdue.
}

// Count returns how many things are wrong.
func (f Findings) Count() int {
	count := len(f.FullDisks) + f.Offline + len(f.BrokenLinks) + len(f.Alarms)
	for _, is := range [...]bool{f.NotServing != "", f.DiskFull != "", f.NoController} {
		if is {
			count++
		}
	}
	return count
}

// Findings returns the part of the status that other nodes cannot see.
func (s *Status) Findings() Findings {
	found := Findings{
		Node: s.NodeID, Offline: s.Offline, NoController: s.Controller < 0 && !s.MissesNews(),
		BrokenLinks: map[int32]string{}, Alarms: slices.Concat(s.Reported, s.observedAlarms()),
	}
	switch {
	case s.Ready || s.unfit:
	case s.Disk.Full:
		found.DiskFull = s.NotReady
	default:
		found.NotServing = s.NotReady
	}
	if !s.Disk.Full {
		found.FullDisks = s.fullDisks()
	}
	for _, link := range s.Links {
		if link.State != LinkUp {
			found.BrokenLinks[link.Node] = link.Error
		}
	}
	return found
}

// Diagnose makes the list of problems: one alarm for each cause, the costliest first. A reassignment in
// progress is no problem, and neither is a failed node that has been replaced.
func (s *Status) Diagnose() {
	slices.SortStableFunc(s.Unsettled, func(a, b PartitionStatus) int { return a.rank() - b.rank() })
	hasList := func(f Findings) bool { return len(f.List) > 0 }
	if at := slices.IndexFunc(s.Peers, hasList); at >= 0 && s.MissesNews() {
		s.Alarms = slices.Clone(s.Peers[at].List)
	} else {
		s.Alarms = s.findAlarms()
	}
	s.Problems = []string{}
	for _, alarm := range s.Alarms {
		s.Problems = append(s.Problems, alarm.String())
	}
}

func (s *Status) findAlarms() (alarms []Alarm) {
	d := diagnosis{status: s, findings: append(slices.Clone(s.Peers), s.Findings())}
	slices.SortFunc(d.findings, func(a, b Findings) int { return cmp.Compare(a.Node, b.Node) })
	d.findUnreadyNodes()
	d.findUnreachableNodes()
	d.findUnhealthyNodes()
	d.findLearners()
	d.explainController()
	d.explainPartitions()
	d.explainObstacles()
	d.findLosses()
	d.findReported()
	slices.SortFunc(d.alarms, func(a, b *Alarm) int {
		return cmp.Or(a.Cost.rank()-b.Cost.rank(), cmp.Compare(a.Key, b.Key))
	})
	for _, alarm := range d.alarms {
		alarms = append(alarms, *alarm)
	}
	return alarms
}
