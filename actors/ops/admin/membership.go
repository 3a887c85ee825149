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
	changeTimeout     = 20 * time.Second // below writeTimeout, so that the timeout can still be reported
	recoveriesTimeout = 5 * time.Second  // follows changeTimeout
	changeBytes       = 64 << 10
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
// ErrStored until then. While a node runs an older version it is only ErrUnderWay, and the removal advances
// only as long as the request is repeated.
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

// Rebalance spreads replicas and leaders evenly over the nodes and racks. The request returns once it is
// stored. Status.Reassigning is above 0 until the rebalance has ended.
type Rebalance struct {
	// KeepManual leaves out the partitions that were placed by hand. It has a route of its own, because an
	// older version ignores the body and would move them.
	KeepManual bool `json:"-"`
}

// AddReplicas adds replicas to the partitions that have fewer than the configured replication factor. The
// request returns once it is stored. Status.Growing has the topics that remain.
type AddReplicas struct {
	// Topics limits the request. It has a route of its own, because an older version ignores the body and
	// would copy all topics.
	Topics []string `json:"topics,omitempty"`
}

// Bootstrap bootstraps a cluster without some of the configured initial voters, for which the other nodes
// would wait. It is refused once a cluster exists.
type Bootstrap struct {
	Without []int32 `json:"without"` // nodes that will not come; they may join later
}

// ErrUnderWay is returned by Options.Change for a change that has begun and takes longer than a call can
// wait.
var ErrUnderWay = errors.New("under way")

// ErrStored is the ErrUnderWay of a change that the cluster completes without further requests.
var ErrStored = fmt.Errorf("%w", ErrUnderWay)

// Changed is the response to a change.
type Changed struct {
	Success  bool   `json:"success"` // the change was taken; see UnderWay
	UnderWay bool   `json:"under_way,omitempty"`
	Stored   bool   `json:"stored,omitempty"` // see ErrStored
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
		if !read(w, r, &request) {
			return
		}
		status, answer := o.perform(r, request, &request.ID, fmt.Sprintf("node %d has left", request.ID))
		if status == http.StatusOK && request.Force && o.Node != nil {
			answer.Message = strings.Join(append(o.recoveries(r.Context(), request.ID), answer.Message), "; ")
		}
		writeJSON(w, status, answer)
	}
}

// recoveries says which partitions have lost their quorum in the forced removal of a node.
func (o *Options) recoveries(ctx context.Context, id int32) []string {
	ctx, cancel := context.WithTimeout(ctx, recoveriesTimeout)
	defer cancel()
	node, err := o.Node(ctx, id)
	if errors.Is(err, ErrUnavailable) {
		return []string{"the controller does not answer, and its log says whether partitions have lost records"}
	}
	return node.Recoveries
}

const rebalanceBegun = "replicas are being spread over the nodes"

func rebalance(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		done := rebalanceBegun
		if pinned := o.fullStatus().Pinned; pinned > 0 {
			done += fmt.Sprintf("; %s released, and may move",
				counted(pinned, "partition that was placed by hand is", "partitions that were placed by hand are"))
		}
		o.answer(w, r, Rebalance{}, nil, done)
	}
}

func rebalanceKeepingManual(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		o.answer(w, r, Rebalance{KeepManual: true}, nil, rebalanceBegun)
	}
}

const growthBegun = "partitions are getting their missing replicas"

func addReplicasToTopics(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request AddReplicas
		switch {
		case !read(w, r, &request):
		case len(request.Topics) == 0:
			writeJSON(w, http.StatusBadRequest, Changed{Message: "topics: names no topic"})
		default:
			o.answer(w, r, request, nil, growthBegun)
		}
	}
}

func addReplicas(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		o.answer(w, r, AddReplicas{}, nil, growthBegun)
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
	return readUpTo(w, r, request, changeBytes)
}

func readUpTo(w http.ResponseWriter, r *http.Request, request any, bytes int64) bool {
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, bytes))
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

// answer performs a change and writes the response.
func (o *Options) answer(w http.ResponseWriter, r *http.Request, request change, node *int32, done string) {
	status, answer := o.perform(r, request, node, done)
	writeJSON(w, status, answer)
}

// perform validates, makes and audits a change, and returns the response. The text done reports success.
func (o *Options) perform(r *http.Request, request change, node *int32, done string) (int, Changed) {
	if err := request.check(); err != nil {
		return http.StatusBadRequest, Changed{Message: err.Error(), NodeID: node}
	}
	ctx, cancel := context.WithTimeout(r.Context(), changeTimeout)
	defer cancel()
	err := o.Change(ctx, request)
	o.Audit(auditCaller(r), request, err)
	switch {
	case err == nil:
		return http.StatusOK, Changed{Success: true, Message: done, NodeID: node}
	case errors.Is(err, ErrUnderWay):
		return http.StatusAccepted, Changed{
			Success: true, UnderWay: true, Stored: errors.Is(err, ErrStored), Message: err.Error(), NodeID: node,
		}
	case errors.Is(err, context.DeadlineExceeded):
		message := "no answer in time; ask again: " + err.Error()
		return http.StatusGatewayTimeout, Changed{Message: message, NodeID: node}
	}
	return http.StatusConflict, Changed{Message: err.Error(), NodeID: node}
}
