package pages

import (
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// ofNode returns the change of a form that names a node.
func ofNode(build func(v *pageRequest, id int32) admin.Change) func(*pageRequest) (ops.Change, error) {
	return func(v *pageRequest) (ops.Change, error) {
		text := strings.TrimSpace(v.form.Get("node"))
		id, err := strconv.ParseInt(text, 10, 32)
		if err != nil || id < 0 {
			return nil, misuse("%q is not the id of a node: that is a number from 0 on", text)
		}
		return v.nodeChange(build(v, int32(id))), nil
	}
}

// always returns the change of a form without fields.
func always(change admin.Change) func(*pageRequest) (ops.Change, error) {
	return func(v *pageRequest) (ops.Change, error) { return v.nodeChange(change), nil }
}

func addNode(v *pageRequest, id int32) admin.Change {
	return admin.AddNode{
		ID: id, Kafka: strings.TrimSpace(v.form.Get("kafka")), Raft: strings.TrimSpace(v.form.Get("raft")),
	}
}

func removeNode(v *pageRequest, id int32) admin.Change {
	if id == v.host.NodeID {
		v.note("This is the node whose console you look at: go on with that of another one.")
	}
	return admin.RemoveNode{ID: id, FewerReplicas: v.form.Has("fewer"), Force: v.form.Has("lost")}
}

// afterRemoval leads from a forced removal to the page that names the partitions which lose records.
func afterRemoval(v *pageRequest, _ ops.Change) string {
	if v.form.Has("lost") {
		return "/plan"
	}
	return ""
}

func cancelRemoval(_ *pageRequest, id int32) admin.Change { return admin.CancelRemoval{ID: id} }

func maintenance(on bool) func(*pageRequest, int32) admin.Change {
	return func(_ *pageRequest, id int32) admin.Change { return admin.Maintenance{ID: &id, On: &on} }
}

func balance(v *pageRequest) (ops.Change, error) {
	return v.nodeChange(admin.Rebalance{KeepManual: v.form.Has("keep")}), nil
}

func acknowledgeLosses(v *pageRequest) (ops.Change, error) {
	through, err := strconv.ParseUint(v.form.Get("through"), 10, 64)
	if err != nil {
		through = 0 // The admin API refuses that.
	}
	return v.nodeChange(admin.Acknowledge{Through: through}), nil
}

// goTo returns an action's then for a fixed page.
func goTo(path string) func(*pageRequest, ops.Change) string {
	return func(*pageRequest, ops.Change) string { return path }
}
