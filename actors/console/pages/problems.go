package pages

import (
	"slices"
	"strings"
	"sync"
	"time"
)

// problemTracker remembers when each current problem was first shown.
type problemTracker struct {
	mu    sync.Mutex
	since map[string]time.Time
}

// since returns the problems, each once, with the time when they were first seen.
func (v *pageRequest) since(texts []string) []problem {
	slices.Sort(texts)
	texts = slices.Compact(texts)
	v.problemTracker.mu.Lock()
	defer v.problemTracker.mu.Unlock()
	now, still := time.Now(), map[string]time.Time{}
	problems := make([]problem, len(texts))
	for i, text := range texts {
		begun, known := v.problemTracker.since[text]
		if !known {
			begun = now
		}
		still[text] = begun
		problems[i] = problem{Text: sentence(errorText(text)), Advice: advice(text), Since: begun}
	}
	v.problemTracker.since = still
	return problems
}

type errorText string

func (e errorText) Error() string { return string(e) }

// advised are words of problems, and what to do about them.
var advised = []struct{ words, advice string }{
	{"cannot be reached", "Is the node running? Start it again; it catches up by itself."},
	{"has not joined", "Start the node with the same list of peers as the others."},
	{"has no vote", "It gets one when it has caught up and most others run. Stop no node before that."},
	{"the link to node", "Nodes need the ports of bind.raft of all others; a firewall may be in the way."},
	{"have no leader", "Their replicas are on nodes that are gone: start those."},
	{"under-replicated", "Records are safe on the replicas that are left, and copied when all nodes are back."},
	{"takes no records", "Free space on its disk, or give topics a shorter retention."},
	{"were given up", "Their data on this node is damaged. Its log says which; other replicas serve them."},
	{"the metadata has no leader", "More than half of the nodes have to run."},
}

func advice(text string) string {
	for _, one := range advised {
		if strings.Contains(text, one.words) {
			return one.advice
		}
	}
	return ""
}
