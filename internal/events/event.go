package events

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Event is something that has happened. Its JSON is stored, sent to other nodes and shown by the admin API.
type Event struct {
	Time  time.Time `json:"time"` // in milliseconds; of the first, if several were merged
	Kind  Kind      `json:"kind"`
	Phase Phase     `json:"phase,omitempty"` // only a problem has one
	// Text and Cause are clauses that begin in lower case and have no full stop.
	Text  string `json:"text"`
	Cause string `json:"cause,omitempty"`
	Count int64  `json:"count,omitempty"` // in the Unit of the kind
	// Key tells apart the events of a kind that are not to be merged. By default the texts do that.
	Key string `json:"key,omitempty"`

	Nodes        []int32  `json:"nodes,omitempty"` // that it is about
	Topics       []string `json:"topics,omitempty"`
	Groups       []string `json:"groups,omitempty"`
	Transactions []string `json:"transactional_ids,omitempty"`
	Truncated    bool     `json:"truncated,omitempty"` // a list had more than maxNames names
	SeenBy       []int32  `json:"seen_by"`             // the nodes that have recorded it
}

// Phase says how a problem has changed.
type Phase string

// The phases of a problem.
const (
	Begins  Phase = "begins"
	Worsens Phase = "worsens"
	Eases   Phase = "eases"
	Ends    Phase = "ends"
)

// Limits of an event. Clients choose the names, and a part of some causes.
const (
	maxNames     = 100
	maxNameBytes = 256
	maxTextBytes = 1024
)

// ThisNode begins a text that an actor publishes without knowing the id of its node. The broker replaces it.
const ThisNode = "this node"

// OfNode returns an event whose text continues "node N".
func OfNode(kind Kind, node int32, format string, values ...any) Event {
	text := fmt.Sprintf("node %d ", node) + fmt.Sprintf(format, values...)
	return Event{Kind: kind, Text: text, Nodes: []int32{node}}
}

// Because returns the event with a cause.
func (e Event) Because(cause string) Event { e.Cause = cause; return e }

// IsWarning reports whether the event tells of a fault.
func (e *Event) IsWarning() bool {
	return e.Phase == Begins || e.Phase == Worsens || e.Phase == "" && e.Kind.Define().Traits&Warning != 0
}

// Headline returns the text with the phase of a problem.
func (e *Event) Headline() string {
	if e.Phase == "" {
		return e.Text
	}
	return "problem " + string(e.Phase) + ": " + e.Text
}

// shownNames is how many names of each list a sentence has.
const shownNames = 5

// Sentence returns the whole event for people, without its time.
func (e *Event) Sentence() string {
	var details []string
	if unit := e.Kind.Define().Unit; unit != "" && e.Count > 1 {
		details = append(details, strconv.FormatInt(e.Count, 10)+" "+unit+"s")
	} else if unit != "" && unit != times && e.Count == 1 {
		details = append(details, "1 "+unit)
	}
	for at, noun := range [...]string{"topic", "group", "transactional id"} {
		names := *e.lists()[at]
		switch listed := strings.Join(names[:min(len(names), shownNames)], ", "); {
		case len(names) == 1:
			details = append(details, noun+" "+listed)
		case len(names) > shownNames:
			details = append(details, noun+"s "+listed+" and more")
		case len(names) > 1:
			details = append(details, noun+"s "+listed)
		}
	}
	sentence := e.Headline()
	if len(details) > 0 {
		sentence += " (" + strings.Join(details, "; ") + ")"
	}
	if e.Cause != "" {
		sentence += ": " + e.Cause
	}
	return sentence
}

func (e *Event) lists() [3]*[]string { return [...]*[]string{&e.Topics, &e.Groups, &e.Transactions} }

// identity is equal for the events that are merged if they are close in time.
func (e *Event) identity() string {
	return string(e.Kind) + "\x00" + string(e.Phase) + "\x00" + cmp.Or(e.Key, e.Text+"\x00"+e.Cause) + "\x00" +
		strings.Join(e.Groups, "\x00") + "\x00" + strings.Join(e.Transactions, "\x00")
}

// addSubjects adds the nodes and names of another event. The lists of e are sorted, and belong to it.
func (e *Event) addSubjects(other *Event) {
	e.Truncated = e.Truncated || other.Truncated
	for _, node := range other.Nodes {
		e.Nodes = withSorted(e.Nodes, node)
	}
	for _, node := range other.SeenBy {
		e.SeenBy = withSorted(e.SeenBy, node)
	}
	for at, names := range e.lists() {
		for _, name := range *other.lists()[at] {
			if name = clip(name, maxNameBytes); len(*names) < maxNames {
				*names = withSorted(*names, name)
			} else if _, found := slices.BinarySearch(*names, name); !found {
				e.Truncated = true
			}
		}
	}
}

// bounded returns a copy that keeps the limits, and shares no list with e.
func (e *Event) bounded() Event {
	copied := Event{
		Time: e.Time.UTC().Truncate(time.Millisecond), Kind: e.Kind, Phase: e.Phase, Count: e.Count,
		Text: clip(e.Text, maxTextBytes), Cause: clip(e.Cause, maxTextBytes), Key: clip(e.Key, maxTextBytes),
	}
	copied.addSubjects(e)
	return copied
}

func sharesName(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}

func withSorted[T cmp.Ordered](list []T, value T) []T {
	if at, found := slices.BinarySearch(list, value); !found {
		return slices.Insert(list, at, value)
	}
	return list
}

func clip(text string, bytes int) string {
	if len(text) > bytes {
		text = text[:bytes-len("...")] + "..."
	}
	return strings.ToValidUTF8(text, "")
}
