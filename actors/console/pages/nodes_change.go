package pages

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/show"
)

// change sends a membership or placement change to the admin API. It needs ALTER on the cluster.
func (v *pageRequest) change(change admin.Change) (admin.Changed, error) {
	changed, err := v.node(v.host.NodeID).Change(v.ctx, change)
	return changed, refusalAsMisuse(err)
}

// submit ends a form with a change. The page of the form then shows the message of the response.
func (v *pageRequest) submit(change admin.Change) (flash, to string, err error) {
	changed, err := v.change(change)
	return answered(changed), "", err
}

func refusalAsMisuse(err error) error {
	var refused *nodeapi.RefusedError
	if errors.As(err, &refused) && refused.Code < http.StatusInternalServerError && !isForbidden(err) {
		err = misuse("%v", err) // the cluster is well, and what was asked for is not possible
	}
	return err
}

// answered makes a sentence of what the cluster answers.
func answered(changed admin.Changed) string { return sentence(errorText(changed.Message)) + "." }

// addition reads the form for a new node.
func (v *pageRequest) addition() (admin.AddNode, error) {
	id, err := v.nodeInForm()
	return admin.AddNode{
		ID: id, Kafka: strings.TrimSpace(v.form.Get("kafka")), Raft: strings.TrimSpace(v.form.Get("raft")),
	}, err
}

func (v *pageRequest) nodeInForm() (int32, error) {
	text := strings.TrimSpace(v.form.Get("node"))
	id, err := strconv.ParseInt(text, 10, 32)
	if err != nil || id < 0 {
		return 0, misuse("%q is not the id of a node: that is a number from 0 on", text)
	}
	return int32(id), nil
}

func planAddition(v *pageRequest) (*plan, error) {
	node, err := v.addition()
	if err != nil {
		return nil, err
	}
	expected := "The others expect it at " + node.Raft
	if node.Kafka != "" {
		expected += ", and tell clients to find it at " + node.Kafka
	}
	return &plan{
		Title: fmt.Sprintf("Add node %d?", node.ID),
		Sentences: []string{
			expected + ".",
			"It joins when it is started with these nodes and itself in its configuration; this page shows how.",
			"It gets its share of the replicas by automatic moves, or when the nodes are balanced.",
		},
		Button: "Add",
	}, nil
}

func addNode(v *pageRequest) (flash, to string, err error) {
	node, err := v.addition()
	if err != nil {
		return "", "", err
	}
	return v.submit(node)
}

func planBalance(v *pageRequest) (*plan, error) {
	status, err := v.node(v.host.NodeID).Status(v.ctx)
	if err != nil {
		return nil, err
	}
	p := &plan{Title: "Balance the nodes?", Button: "Balance"}
	replicas, leaders, count := 0, 0, 0
	for _, one := range status.Nodes {
		if one.Registered {
			replicas, leaders, count = replicas+one.Replicas, leaders+one.Leaders, count+1
			p.Sentences = append(p.Sentences, fmt.Sprintf("Node %d has %s and leads %d.", one.ID,
				show.Counted(one.Replicas, "replica", "replicas"), one.Leaders))
		}
	}
	p.Sentences = append(p.Sentences,
		fmt.Sprintf("Each will have about %d and lead about %d.", replicas/max(count, 1), leaders/max(count, 1)),
		"What has to move is copied in the background. Clients go on meanwhile.",
	)
	if status.Pinned > 0 {
		fate := " placed by hand, and may move too."
		if v.form.Has("keep") {
			fate = " placed by hand, and will stay."
		}
		p.Sentences = append(p.Sentences, show.Counted(status.Pinned, "partition was", "partitions were")+fate)
	}
	return p, nil
}

func balance(v *pageRequest) (flash, to string, err error) {
	return v.submit(admin.Rebalance{KeepManual: v.form.Has("keep")})
}

func planAddReplicas(v *pageRequest) (*plan, error) {
	status, err := v.node(v.host.NodeID).Status(v.ctx)
	if err != nil {
		return nil, err
	}
	return &plan{
		Title: "Add the missing replicas?", Button: "Add replicas",
		Sentences: []string{
			show.Counted(status.FewReplicas, "partition has", "partitions have") +
				" fewer replicas than replication_factor says.",
			"Their records are copied in the background, and take space on the disks of more nodes.",
		},
	}, nil
}

func addReplicas(v *pageRequest) (flash, to string, err error) {
	return v.submit(admin.AddReplicas{})
}

// removal reads the form for a node that leaves. What is lost with it can be given up only if it does not
// answer.
func (v *pageRequest) removal() (admin.RemoveNode, *admin.NodeStatus, error) {
	request := admin.RemoveNode{FewerReplicas: v.form.Has("fewer"), Force: v.form.Has("lost")}
	var err error
	if request.ID, err = v.nodeInForm(); err != nil {
		return request, nil, err
	}
	status, err := v.node(v.host.NodeID).Status(v.ctx)
	if err != nil {
		return request, nil, err
	}
	for i := range status.Nodes {
		one := &status.Nodes[i]
		switch {
		case one.ID != request.ID:
		case request.Force && one.Alive:
			return request, nil, misuse("Node %d answers, so nothing of it is lost: remove it without giving up data.",
				one.ID)
		default:
			return request, one, nil
		}
	}
	return request, nil, misuse("There is no node %d.", request.ID)
}

func planRemoval(v *pageRequest) (*plan, error) {
	request, node, err := v.removal()
	if err != nil {
		return nil, err
	}
	p := &plan{Title: fmt.Sprintf("Remove node %d?", node.ID), Button: "Remove"}
	add := func(text string) { p.Sentences = append(p.Sentences, text) }
	switch {
	case !node.Registered:
		add("It has never joined. The others expect it no longer.")
		return p, nil
	case node.Alive:
		add(show.Counted(node.Replicas, "replica moves", "replicas move") +
			" to other nodes first. Clients go on meanwhile.")
	default:
		add("It does not answer. Its " + show.Counted(node.Replicas, "replica is", "replicas are") +
			" made again on other nodes, from those that are left.")
	}
	if request.FewerReplicas {
		add("Partitions go on with one replica less where no other node can take it.")
	}
	if request.Force {
		add("Records that only this node has are lost for good, once it has been silent for a minute.")
		p.Word = fmt.Sprintf("give up %d", node.ID)
	}
	add("Then it leaves the cluster. What is on its disk stays there.")
	if node.ID == v.host.NodeID {
		add("This is the node whose console you look at: go on with that of another one.")
	}
	return p, nil
}

func removeNode(v *pageRequest) (flash, to string, err error) {
	request, node, err := v.removal()
	if err != nil {
		return "", "", err
	}
	if word := fmt.Sprintf("give up %d", node.ID); request.Force && v.form.Get("word") != word {
		return "", "", misuse("nothing was changed: type %s to lose what only node %d has", word, node.ID)
	}
	changed, err := v.change(request)
	if err != nil {
		return "", "", err
	}
	switch {
	case changed.Stored && request.Force: // that page names the partitions that lose records
		return fmt.Sprintf("Node %d is being removed.", node.ID), "/plan", nil
	case changed.Stored:
		return fmt.Sprintf("Node %d is being removed.", node.ID), "", nil
	case changed.UnderWay:
		return "", "", misuse("The removal is not stored, because the controller does not answer. Repeat it.")
	}
	return answered(changed), "", nil
}
