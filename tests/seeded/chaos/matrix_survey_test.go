package chaos

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/vfs"
)

// stimulus is a way to make the actors of a node handle messages. Later ones are less like ordinary work.
type stimulus int

const (
	byOperations stimulus = iota
	byFeatures
	byPoke // Each actor gets a message that it ignores.
	byWipe // The node restarts with an empty directory.
	stimuli
)

const startedType, pokeType = "kit.Started", "chaos.poke"

// sighting is a type of message that an actor of the victim is about to handle.
type sighting struct {
	kind, message string
	stimulus      stimulus
}

// subject is a scenario with all features, in which the messages of one node are watched.
type subject struct {
	*scenario
	victim *node
	roles  map[string]leadership
	watch  atomic.Pointer[func(n *node, path string, message any)]
}

func newSubject(t *testing.T, where site, prepare ...func(*node)) *subject {
	s, disk := new(subject), vfs.NewMem()
	s.scenario = newScenario(t, 3, func(n *node) {
		if enableFeatures(n, disk); where == onFurtherDisk {
			n.Config.DataDirs = n.Config.DataDir + "-disk2"
		}
		n.Config.Limits.ExitAfterHang = serviceLimit // An exit is too late to help, but is still seen.
		n.world.trace = s.trace
		for _, change := range prepare {
			change(n)
		}
	})
	s.startRecords(time.Second)
	if s.startRequests(); where == onStandby {
		s.startMirror()
	}
	s.warmUp()
	s.victim, s.roles = s.nodeAt(where), s.leaders()
	return s
}

func (s *subject) trace(n *node, path string, message any) {
	watch := s.watch.Load()
	if watch == nil {
		return
	}
	switch m := message.(type) {
	case kit.Stopping, kit.Stopped, kit.Terminated, kit.ChildFailed:
	case kit.Batch:
		for _, part := range m.Messages {
			(*watch)(n, path, part)
		}
	default:
		(*watch)(n, path, message)
	}
}

// stimulate calls see in the turns of the victim's actors, until a fault fires or the stimulus is over.
func (s *subject) stimulate(how stimulus, see func(path string, seen sighting)) (fired hit, ok bool) {
	treeBefore := s.victim.alive()
	watch := func(n *node, path string, message any) {
		if n != s.victim || how == byWipe && n.alive() == treeBefore {
			return
		}
		if kind := s.kindOf(n, path, how); kind != "" {
			see(path, sighting{kind, reflect.TypeOf(message).String(), how})
		}
	}
	s.watch.Store(&watch)
	defer s.watch.Store(nil)
	wait := 2 * requestsPace
	switch how {
	case byFeatures:
		s.useFeatures(s.victim)
	case byPoke:
		wait = atOnce
		for path := range treeBefore.permanent() {
			addressOf(s.victim.Running(), path).Tell(poke{})
		}
	case byWipe:
		wait += restartDelay
		s.wipes[s.victim] <- struct{}{}
	}
	select {
	case fired = <-s.world.hits:
		return fired, true
	case <-time.After(wait):
		return hit{}, false
	}
}

// kindOf returns a name such as "raft.group.applier@leader". It returns "" for actors of the test, and for
// replicas that no operation would miss.
func (s *subject) kindOf(n *node, path string, how stimulus) string {
	parts, role := strings.Split(path, "/"), ""
	if parts[0] != "broker" {
		return ""
	}
	for i, part := range parts {
		kind, instance, _ := strings.Cut(part, "-")
		if parts[i] = kind; kind != "group" && kind != "partition" {
			continue
		}
		leads := how != byWipe && s.roles[instance].node == n.id
		switch topic, _, _ := strings.Cut(instance, "-"); {
		case instance == metadataGroup:
			role = "@metadata" // The site says whether it leads.
		case topic == orders && leads:
			role = "@leader"
		case topic == orders:
			role = "@follower"
		case topic == mirrored && leads:
			role = "@mirrored"
		case topic == image.OffsetsTopic && leads:
			role = "@offsets"
		case topic == image.TransactionsTopic && leads:
			role = "@transactions"
		default:
			return ""
		}
	}
	return dottedName(parts) + role
}

// dottedName is like nameOf, but has no slashes, which separate the levels of subtests.
func dottedName(path []string) string { return strings.ReplaceAll(nameOf(path), "/", ".") }

// survey applies each stimulus to a node without a fault, and returns the sightings by kind.
func survey(t *testing.T, where site) map[string][]sighting {
	var all sync.Map
	inBubble(t, func(t *testing.T) {
		s := newSubject(t, where)
		for how := range stimuli {
			s.stimulate(how, func(_ string, seen sighting) { all.Store(seen, nil) })
		}
		s.checkRecords()
	})
	byKind, alive := map[string][]sighting{}, map[string]bool{}
	for key := range all.Range {
		seen := key.(sighting)
		kind, _, _ := strings.Cut(seen.kind, "@")
		byKind[seen.kind], alive[kind] = append(byKind[seen.kind], seen), true
	}
	for _, kind := range drawnKinds(t) {
		if !alive[kind] && where.tests(kind) {
			t.Errorf("%s: actors/doc.go draws %s, but no such actor ran; give it work in useFeatures", where, kind)
		}
	}
	return byKind
}

// tests reports whether a kind of actor gets its faults at a site. Some kinds have work at one site only.
func (where site) tests(kind string) bool {
	switch {
	case strings.HasPrefix(kind, "disks") || kind == "partitions.mover":
		return where == onFurtherDisk
	case strings.HasPrefix(kind, "mirrors") || strings.HasSuffix(kind, "@mirrored"):
		return where == onStandby
	}
	return slices.Contains(sites, where)
}

// drawnKinds returns the kinds below the root in the drawing of actors/doc.go.
func drawnKinds(t *testing.T) (kinds []string) {
	text, err := actors.Docs.ReadFile("doc.go")
	path := []string{"broker"}
	for _, line := range regexp.MustCompile(`\t([│ ]*[├└]─ )(\w+)`).FindAllStringSubmatch(string(text), -1) {
		path = append(path[:len([]rune(line[1]))/3], line[2])
		kinds = append(kinds, dottedName(path))
	}
	if len(kinds) == 0 {
		t.Fatalf("got no drawing of the supervision tree: %v", err)
	}
	return kinds
}
