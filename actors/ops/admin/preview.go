package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/show"
)

const (
	// previewPrefix replaces /admin/ in the path of a change. A parameter would be unsafe, because a node that
	// ignores it makes the change.
	previewPrefix = "/admin/preview/"
	// stateParameter makes a change conditional on the state that its preview has seen.
	stateParameter = "state"
	// observeTimeout bounds each question that a preview puts to another node.
	observeTimeout = 2 * time.Second
)

// ErrStateChanged refuses a change whose parameter state is outdated.
var ErrStateChanged = errors.New("nothing was changed, because the cluster is not as the preview has seen it")

// Preview says what a Change would do. The commands and the console show it, and add nothing to it.
type Preview struct {
	Question string   `json:"question"`
	Verb     string   `json:"verb"`
	Facts    []string `json:"facts,omitempty"`
	Harms    []string `json:"harms,omitempty"`    // the ways in which stored records can be lost
	Warnings []string `json:"warnings,omitempty"` // the other risks
	Word     string   `json:"word,omitempty"`     // The console has it typed to confirm the harms.
	State    string   `json:"state"`              // a digest of what the preview depends on
}

// PreviewPath returns the route that previews the change.
func (a Action) PreviewPath() string { return previewPrefix + strings.TrimPrefix(a.Path, "/admin/") }

func previewChange(o *Options, w http.ResponseWriter, r *http.Request) {
	pattern := "POST /admin/" + r.PathValue("action")
	at := slices.IndexFunc(actions, func(one Route) bool { return one.Pattern == pattern })
	if at < 0 {
		writeJSON(w, http.StatusBadRequest, Changed{Message: fmt.Sprintf("%.100q has no preview", pattern)})
		return
	}
	change, isValid := actions[at].decode(w, r)
	if !isValid {
		return
	}
	if err := change.Action().invalid; err != nil {
		writeJSON(w, http.StatusBadRequest, Changed{Message: err.Error()})
	} else if preview, err := o.preview(r, change); err != nil {
		writeJSON(w, http.StatusConflict, Changed{Message: reasonOf(err)})
	} else {
		writeJSON(w, http.StatusOK, preview)
	}
}

// preview returns what a change would do, or why it is not possible.
func (o *Options) preview(r *http.Request, change Change) (Preview, error) {
	if maintenance, is := change.(Maintenance); is {
		change = maintenance.on(o)
	}
	action := change.Action()
	if err := action.invalid; err != nil {
		return Preview{}, err
	}
	if o.Check != nil {
		if err := o.Check(change); err != nil {
			return Preview{}, err
		}
	}
	preview := action.Preview
	if action.observe != nil {
		action.observe(o, r, &preview)
	}
	preview.State = show.Digest(preview.State, preview.Harms, preview.Warnings)
	return preview, nil
}

func (p *Preview) say(format string, values ...any) {
	p.Facts = append(p.Facts, fmt.Sprintf(format, values...))
}

// warnOfStop adds the verdict of GET /admin/can-stop on a running node, if that is a refusal.
func (p *Preview) warnOfStop(o *Options, r *http.Request, id int32) {
	ctx, cancel := context.WithTimeout(r.Context(), observeTimeout)
	defer cancel()
	if obstacle := o.stopObstacle(ctx, id); obstacle != "" {
		p.Warnings = append(p.Warnings, fmt.Sprintf("Node %d should keep running: %s. Partitions can go offline "+
			"without it.", id, obstacle))
	}
}

// stopObstacle returns why a node should not be stopped. A node that is down is of no use to others.
func (o *Options) stopObstacle(ctx context.Context, id int32) string {
	if id == o.Status().NodeID {
		if o.CanStop != nil {
			if err := o.CanStop(ctx, StopQuery{}); err != nil {
				return err.Error()
			}
		}
		return ""
	}
	request, _ := http.NewRequest(http.MethodGet, "http://node/admin/can-stop", nil) // The URL is valid.
	answer, err := o.callPeer(ctx, id, request)
	switch {
	case err == nil && answer.StatusCode == http.StatusOK:
		return ""
	case err == nil && answer.StatusCode == http.StatusServiceUnavailable:
		reason, _ := io.ReadAll(answer.Body) // The body is in memory.
		return strings.TrimSpace(string(reason))
	case slices.ContainsFunc(o.fullStatus().Nodes, func(n NodeStatus) bool { return n.ID == id && n.Alive }):
		return "it has not said in time whether the others can do without it"
	}
	return ""
}

func (m AddNode) preview() Preview {
	expected := "The others expect it at " + m.Raft
	if m.Kafka != "" {
		expected += ", and tell clients to find it at " + m.Kafka
	}
	return Preview{Question: fmt.Sprintf("Add node %d?", m.ID), Verb: "Add", Facts: []string{
		expected + ".",
		"It joins when it is started with these nodes and itself in its configuration.",
		"It gets its share of the replicas by automatic moves, or when the nodes are balanced.",
	}}
}

func (m RemoveNode) preview(silence time.Duration) Preview {
	p := Preview{Question: fmt.Sprintf("Remove node %d?", m.ID), Verb: "Remove"}
	if m.Force {
		p.Question, p.Word = fmt.Sprintf("Remove node %d by force?", m.ID), fmt.Sprintf("give up %d", m.ID)
		p.Harms = []string{fmt.Sprintf("If node %d does not answer for %s, the acknowledged records that only it "+
			"has are lost for good.", m.ID, show.Time(silence))}
	}
	return p
}

func (m RemoveNode) observe(o *Options, r *http.Request, p *Preview) {
	nodes := o.fullStatus().Nodes
	at := slices.IndexFunc(nodes, func(node NodeStatus) bool { return node.ID == m.ID })
	if at < 0 || !nodes[at].Registered {
		p.say("It is no member of the cluster. The others expect it no longer.")
		return
	}
	node := nodes[at]
	p.State = show.Digest(node.Alive, node.State)
	if node.Alive {
		p.say("%s to other nodes first. Clients go on meanwhile.",
			show.Counted(node.Replicas, "replica moves", "replicas move"))
		p.warnOfStop(o, r, m.ID)
	} else {
		p.say("It does not answer. Its %s made again on other nodes, from those that are left.",
			show.Counted(node.Replicas, "replica is", "replicas are"))
	}
	if m.Force && node.Alive {
		p.Warnings = append(p.Warnings, fmt.Sprintf("Node %d answers, so it can be removed without force.", m.ID))
	}
	if m.Force || m.FewerReplicas {
		p.say("Partitions go on with one replica less where no other node can take it.")
	}
	p.say("Then it leaves the cluster. What is on its disk stays there.")
}

func (m Maintenance) preview() Preview {
	if !orZero(m.On) {
		return Preview{Question: fmt.Sprintf("End the maintenance of node %d?", orZero(m.ID)), Verb: "End"}
	}
	return Preview{
		Question: fmt.Sprintf("Start the maintenance of node %d?", orZero(m.ID)), Verb: "Start maintenance",
		Facts: []string{
			"Its leaders move to other nodes. It goes on leading the partitions that no other node can lead.",
			"Its replicas stay, and are not replaced however long it is down, until the maintenance is ended.",
		},
	}
}

func (m Maintenance) observe(o *Options, r *http.Request, p *Preview) {
	if *m.On {
		p.warnOfStop(o, r, *m.ID)
	}
}

func (m AutomaticMoves) preview() Preview {
	if orZero(m.On) {
		return Preview{Question: "Turn automatic moves on?", Verb: "Turn on", Facts: []string{
			"Replicas then move without a command: off failed nodes and full disks, across racks, and for balance.",
		}}
	}
	return Preview{Question: "Turn automatic moves off?", Verb: "Turn off", Facts: []string{
		"The replicas of a failed node are then not replaced, and a new node gets no existing replicas.",
		"Running moves and removals go on.",
	}}
}

func (m AutomaticMoves) observe(o *Options, r *http.Request, p *Preview) {
	if !*m.On || o.Plan == nil {
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), observeTimeout)
	defer cancel()
	if plan, err := o.Plan(ctx); err == nil {
		p.say("%s held now, and will start.", show.Counted(plan.Held, "move is", "moves are"))
	} else {
		p.say("The plan cannot be read now, so it is not known which moves will start.")
	}
}

func (m GiveUpDisk) preview() Preview {
	p := Preview{Question: "Give up " + m.Dir + "?", Verb: "Give up"}
	if m.Force {
		p.Harms = []string{"The acknowledged records that only " + m.Dir + " has are lost for good."}
	}
	return p
}

func (m Rebalance) observe(o *Options, _ *http.Request, p *Preview) {
	status := o.fullStatus()
	replicas, leaders, count := 0, 0, 0
	for _, node := range status.Nodes {
		if node.Registered {
			replicas, leaders, count = replicas+node.Replicas, leaders+node.Leaders, count+1
			p.say("Node %d has %s and leads %d.", node.ID, show.Counted(node.Replicas, "replica", "replicas"),
				node.Leaders)
		}
	}
	p.say("Each will have about %d and lead about %d.", replicas/max(count, 1), leaders/max(count, 1))
	p.say("What has to move is copied in the background. Clients go on meanwhile.")
	if p.State = show.Digest(count, status.Pinned); status.Pinned > 0 {
		fate := "may move too"
		if m.KeepManual {
			fate = "will stay"
		}
		p.say("%s placed by hand, and %s.", show.Counted(status.Pinned, "partition was", "partitions were"), fate)
	}
}

func (m AddReplicas) observe(o *Options, _ *http.Request, p *Preview) {
	if len(m.Topics) == 0 {
		p.say("%s fewer replicas than replication_factor says.",
			show.Counted(o.fullStatus().FewReplicas, "partition has", "partitions have"))
	}
	p.say("The records are copied in the background, and take space on the disks of more nodes.")
}
