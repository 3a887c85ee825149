package admin

import (
	"context"
	"errors"
	"net/http"
	"strconv"

	"github.com/chronik-go/chronik/actors/ops/reconciler"
)

// Plan is what GET /admin/plan shows.
type Plan = reconciler.Report

// The states of a node, as image.NodeState names them.
const (
	NodeActive      = "active"
	NodeMaintenance = "maintenance"
	NodeDraining    = "draining"
	NodeRemoved     = "removed"
)

// NodeProgress is what GET /admin/nodes/{id} shows: how far the removal or the maintenance of a node is.
type NodeProgress struct {
	ID    int32  `json:"node_id"`
	State string `json:"state"`
	// Controller is the node that has reported BytesLeft, SecondsLeft, Obstacles and Recoveries. It is -1 if
	// the node that answers has left the cluster.
	Controller int32 `json:"controller"`

	Replicas    int      `json:"replicas"`
	Witnesses   int      `json:"witnesses"`
	BytesLeft   int64    `json:"bytes_left"`
	SecondsLeft int64    `json:"seconds_left"` // -1 if unknown
	Obstacles   []string `json:"obstacles,omitempty"`
	Recoveries  []string `json:"recoveries,omitempty"` // see reconciler.Report

	Leaders      int `json:"leaders"`
	Transferable int `json:"transferable_leaders"` // those of Leaders that another node can take
	// SoleLeaderOf names the other partitions that the node leads, up to MaxNamed.
	SoleLeaderOf []string `json:"sole_leader_of,omitempty"`
}

// MaxNamed bounds NodeProgress.SoleLeaderOf.
const MaxNamed = 20

// ErrUnavailable is wrapped by the errors of Options.Plan and Options.Node that pass, as during an election.
var ErrUnavailable = errors.New("ask again")

func describePlan(o *Options, w http.ResponseWriter, r *http.Request) {
	describe(w, r, o.Plan)
}

func describeNode(o *Options, w http.ResponseWriter, r *http.Request) {
	id, err := strconv.ParseUint(r.PathValue("id"), 10, 31)
	if err != nil {
		writeJSON(w, http.StatusBadRequest, Changed{Message: "the id of a node is a number from 0 on"})
		return
	}
	describe(w, r, func(ctx context.Context) (NodeProgress, error) { return o.Node(ctx, int32(id)) })
}

// describe responds with a value for which the controller has to be asked.
func describe[T any](w http.ResponseWriter, r *http.Request, ask func(context.Context) (T, error)) {
	ctx, cancel := context.WithTimeout(r.Context(), changeTimeout)
	defer cancel()
	switch value, err := ask(ctx); {
	case err == nil:
		writeJSON(w, http.StatusOK, value)
	case errors.Is(err, ErrUnavailable):
		writeJSON(w, http.StatusServiceUnavailable, Changed{Message: err.Error()})
	default:
		writeJSON(w, http.StatusConflict, Changed{Message: err.Error()})
	}
}
