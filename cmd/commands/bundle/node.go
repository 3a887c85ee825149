package bundle

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

// member is a node to collect from.
type member struct {
	id     int32
	folder string          // in the archive; no two have the same
	source *config.Source  // of its configuration; nil: that was not given
	client *nodeapi.Client // nil: it has no HTTP listener, or none that can be reached
	err    error           // why

	hasPlan bool // it has peers, and is asked for the plan on behalf of them all
}

// members are all nodes to collect from.
type members []member

// configured adds a node whose configuration was given.
func (m *members) configured(s *session.Session, settings *config.Config, source *config.Source) {
	one := member{id: settings.NodeID, source: source}
	one.client, one.err = s.NodeOf(settings)
	m.addWithPeers(s.Context, one)
}

// addWithPeers adds a node, and the nodes to which it relays requests.
func (m *members) addWithPeers(ctx context.Context, one member) {
	var others []*nodeapi.Client
	if one.client != nil {
		// If this request fails, each part is still tried, since some routes may work.
		var down []int32
		others, down, _ = one.client.AllNodes(ctx)
		one.hasPlan = len(others)+len(down) > 1
	}
	for _, other := range others {
		if !other.Relayed() { // its configuration may leave the id to a flag or a variable
			one.id = other.ID()
		}
	}
	m.add(one)
	for _, other := range others {
		if other.Relayed() {
			m.add(member{id: other.ID(), client: other})
		}
	}
}

// add assigns a folder to a node. Two configurations with the same node id get separate folders. A node that
// was discovered through a peer is replaced by the entry with its configuration.
func (m *members) add(one member) {
	same := 0
	for i, other := range *m {
		switch {
		case other.id != one.id:
		case one.source == nil:
			return
		case other.source == nil:
			one.folder = other.folder
			(*m)[i] = one
			return
		default:
			same++
		}
	}
	if one.folder = fmt.Sprintf("node-%d/", one.id); same > 0 {
		one.folder = fmt.Sprintf("node-%d-again-%d/", one.id, same)
	}
	*m = append(*m, one)
}

// parts is what the configuration and the HTTP listener of a node have.
func (m *member) parts(cpu time.Duration) []part {
	var parts []part
	if m.source != nil {
		parts = append(parts, part{m.folder + "configuration.txt", func(context.Context) ([]byte, error) {
			return settingsText(*m.source)
		}})
	}
	if m.client == nil {
		none := func(context.Context) ([]byte, error) { return nil, m.err }
		return append(parts, part{m.folder + "status.json", none})
	}
	const (
		old      = "the node is older than this command and does not have it"
		pprofOff = "profiles are switched off there; admin.pprof = true in the configuration switches them on"
	)
	pages := []struct{ name, path, missing string }{
		{"status.json", "/admin/status", old}, {"tree.json", "/admin/tree", old},
		{"metrics.txt", "/metrics", old}, {"metrics-kafka.txt", "/metrics/kafka", old},
		{"log.txt", "/admin/log", old},
		{"goroutines.txt", "/debug/pprof/goroutine?debug=1", pprofOff},
		{"heap.pprof", "/debug/pprof/heap", pprofOff},
	}
	if m.hasPlan {
		pages = append(pages, struct{ name, path, missing string }{"plan.json", "/admin/plan", old})
	}
	if seconds := int(cpu.Round(time.Second).Seconds()); seconds > 0 {
		path := fmt.Sprintf("/debug/pprof/profile?seconds=%d", seconds)
		pages = append(pages, struct{ name, path, missing string }{"cpu.pprof", path, pprofOff})
	}
	for _, page := range pages {
		parts = append(parts, part{m.folder + page.name, func(ctx context.Context) ([]byte, error) {
			return ask(ctx, m.client, page.path, page.missing)
		}})
	}
	return parts
}

// settingsText lists the settings of a node and where each comes from, a line for each, without secrets.
func settingsText(source config.Source) ([]byte, error) {
	values, notes, err := config.InForce(source)
	var b bytes.Buffer
	for _, note := range notes {
		fmt.Fprintf(&b, "# %s\n", note)
	}
	for _, one := range values {
		fmt.Fprintf(&b, "%s = %s  # %s\n", one.Key, one.Text, cmp.Or(one.Origin, "default"))
	}
	return b.Bytes(), err
}
