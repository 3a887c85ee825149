package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Bounds of one change.
const (
	changeTimeout = 20 * time.Second // below writeTimeout, so that the timeout can still be reported
	changeBytes   = 64 << 10
)

// AddNode allows a node to join. It is complete when the cluster expects the node. The node joins when it is
// started with a peer list that names the other nodes.
type AddNode struct {
	ID    int32  `json:"node_id"`
	Kafka string `json:"kafka_addr"`         // HOST:PORT that clients are told; empty without a Kafka listener
	WAL   string `json:"wal_addr,omitempty"` // accepted and not used
	Raft  string `json:"raft_addr"`          // HOST:PORT that the other nodes connect to
}

// RemoveNode removes a node: its replicas are moved to other nodes, then it leaves the cluster. The error is
// ErrUnderWay while replicas are being moved; another request continues the removal.
type RemoveNode struct {
	ID int32 `json:"node_id"`
	// Force also gives up data that only this node has, if it does not answer: it will not come back.
	Force bool `json:"force,omitempty"`
	// SilenceMs is how long the node must have been unreachable before Force takes effect. 0 means one
	// minute.
	SilenceMs int64 `json:"silence_ms,omitempty"`
	// FewerReplicas lowers the replication factor of a partition if no other node can take its replica. Force
	// implies it.
	FewerReplicas bool `json:"fewer_copies,omitempty"`
}

// Rebalance spreads replicas and leaders evenly over the nodes. The request returns, possibly with
// ErrUnderWay, once the reassignments are planned. Status.Reassigning counts those that remain.
type Rebalance struct{}

// AddReplicas adds replicas to the partitions that have fewer than the configured replication factor. The
// request returns once the reassignments are planned. Status.Reassigning counts those that remain.
type AddReplicas struct{}

// Bootstrap bootstraps a cluster without some of the configured initial voters, for which the other nodes
// would wait. It is refused once a cluster exists.
type Bootstrap struct {
	Without []int32 `json:"without"` // nodes that will not come; they may join later
}

// ErrUnderWay is returned by Options.Change for a change that has begun and takes longer than a call can
// wait.
var ErrUnderWay = errors.New("under way")

// Changed is the response to a change.
type Changed struct {
	Success  bool   `json:"success"` // the change was taken; see UnderWay
	UnderWay bool   `json:"under_way,omitempty"`
	Message  string `json:"message"`
	NodeID   *int32 `json:"node_id,omitempty"`
}

// check returns what is wrong with the request, nil if nothing is.
func (m AddNode) check() error {
	if err := checkID(m.ID); err != nil {
		return err
	}
	for _, address := range []struct {
		key, text string
		required  bool
	}{{"kafka_addr", m.Kafka, false}, {"wal_addr", m.WAL, false}, {"raft_addr", m.Raft, true}} {
		if address.text == "" && !address.required {
			continue
		}
		host, port, err := net.SplitHostPort(address.text)
		if err != nil || host == "" {
			return fmt.Errorf("%s: %q is not HOST:PORT", address.key, address.text)
		}
		if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 {
			return fmt.Errorf("%s: %q has no port between 1 and %d", address.key, address.text, math.MaxUint16)
		}
	}
	return nil
}

func (m RemoveNode) check() error {
	if m.SilenceMs < 0 {
		return errors.New("silence_ms: is negative")
	}
	return checkID(m.ID)
}

func (m Rebalance) check() error { return nil }

func (m AddReplicas) check() error { return nil }

func (m Bootstrap) check() error {
	if len(m.Without) == 0 {
		return errors.New("without: names no node; a cluster whose nodes are all present bootstraps itself")
	}
	return nil
}

func checkID(id int32) error {
	if id < 0 {
		return errors.New("node_id: is missing or negative")
	}
	return nil
}

// change is one of the requests above.
type change interface{ check() error }

func addNode(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		request := AddNode{ID: -1}
		if read(w, r, &request) {
			o.answer(w, r, request, &request.ID, fmt.Sprintf("node %d may join; start it", request.ID))
		}
	}
}

func removeNode(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		request := RemoveNode{ID: -1}
		if read(w, r, &request) {
			o.answer(w, r, request, &request.ID, fmt.Sprintf("node %d has left", request.ID))
		}
	}
}

func rebalance(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		o.answer(w, r, Rebalance{}, nil, "replicas are being spread over the nodes")
	}
}

func addReplicas(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		o.answer(w, r, AddReplicas{}, nil, "partitions are getting their missing replicas")
	}
}

func bootstrapCluster(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request Bootstrap
		if read(w, r, &request) {
			without := strings.Trim(fmt.Sprint(request.Without), "[]")
			o.answer(w, r, request, nil, "a cluster is being bootstrapped without "+without)
		}
	}
}

// read decodes the JSON body, or responds with 400 and returns false. Unknown keys are refused, since a
// misspelt "force" would otherwise be ignored.
func read(w http.ResponseWriter, r *http.Request, request any) bool {
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, changeBytes))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(request)
	if err == nil && decoder.Decode(&struct{}{}) != io.EOF {
		err = errors.New("unexpected data after the JSON object")
	}
	if err != nil {
		answer := Changed{Message: "cannot use the request body: " + err.Error()}
		writeJSON(w, http.StatusBadRequest, answer)
		return false
	}
	return true
}

// answer validates and performs a change, audits it, and writes the response. The text done reports success.
func (o *Options) answer(w http.ResponseWriter, r *http.Request, request change, node *int32, done string) {
	if err := request.check(); err != nil {
		writeJSON(w, http.StatusBadRequest, Changed{Message: err.Error(), NodeID: node})
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), changeTimeout)
	defer cancel()
	err := o.Change(ctx, request)
	o.Audit(auditCaller(r), request, err)
	switch {
	case err == nil:
		writeJSON(w, http.StatusOK, Changed{Success: true, Message: done, NodeID: node})
	case errors.Is(err, ErrUnderWay):
		answer := Changed{Success: true, UnderWay: true, Message: err.Error(), NodeID: node}
		writeJSON(w, http.StatusAccepted, answer)
	case errors.Is(err, context.DeadlineExceeded):
		answer := Changed{Message: "no answer in time; ask again: " + err.Error(), NodeID: node}
		writeJSON(w, http.StatusGatewayTimeout, answer)
	default:
		writeJSON(w, http.StatusConflict, Changed{Message: err.Error(), NodeID: node})
	}
}
