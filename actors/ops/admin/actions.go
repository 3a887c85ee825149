package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
)

// actions are the routes that change the cluster. The Action methods below have their paths, audit texts and
// effects.
var actions = []Route{
	action(AddNode{ID: -1}, alterCluster, "`cluster add-node`"),
	action(RemoveNode{ID: -1}, alterCluster, "`cluster remove-node`"),
	action(CancelRemoval{ID: -1}, alterCluster, "`cluster remove-node --cancel`"),
	action(Maintenance{}, alterCluster, "`cluster maintenance`"),
	action(AutomaticMoves{}, alterCluster, "`cluster automatic-moves`"),
	action(Acknowledge{}, alterCluster, "`cluster acknowledge`"),
	action(GiveUpDisk{}, alterCluster, "`disk give-up`, on one node").relayed(),
	action(Rebalance{}, alterCluster, "`cluster rebalance`"),
	action(Rebalance{KeepManual: true}, alterCluster, "`cluster rebalance --keep-manual`"),
	action(AddReplicas{}, alterCluster, "`cluster add-replicas`"),
	changeRoute(addToTopicsPath, readAddToTopics, alterCluster, "`cluster add-replicas TOPIC`"),
	action(Bootstrap{}, alterCluster, "`cluster bootstrap`").forBootstrap(),
}

// AddNode allows a node to join. It is complete when the cluster expects the node. The node joins when it is
// started with a peer list that names the other nodes.
type AddNode struct {
	ID    int32  `json:"node_id"`
	Kafka string `json:"kafka_addr"`         // HOST:PORT that clients are told; empty without a Kafka listener
	WAL   string `json:"wal_addr,omitempty"` // accepted and not used
	Raft  string `json:"raft_addr"`          // HOST:PORT that the other nodes connect to
}

// Action implements Change.
func (m AddNode) Action() Action {
	return Action{
		Path: "/admin/add-node", Audit: audited("AddNode", brokerResource(m.ID)),
		Request: controller.ExpectBroker{ID: m.ID, Raft: m.Raft, Kafka: m.Kafka},
		invalid: m.check(), node: &m.ID, done: fmt.Sprintf("node %d may join; start it", m.ID),
		Preview: m.preview(),
	}
}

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

// RemoveNode removes a node: its replicas are moved to other nodes, then it leaves the cluster. The error is
// ErrStored until then.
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

// defaultSilence is how long a broker must have been unreachable before it is force-removed, by default.
const defaultSilence = time.Minute

// Action implements Change.
func (m RemoveNode) Action() Action {
	drain := controller.Drain{Broker: m.ID, FewerReplicas: m.Force || m.FewerReplicas}
	if m.Force {
		drain.ForceAfter = cmp.Or(time.Duration(m.SilenceMs)*time.Millisecond, defaultSilence)
	}
	return Action{
		Path: "/admin/remove-node", Audit: audited("RemoveNode", brokerResource(m.ID)), Request: drain,
		invalid: cmp.Or(errorIf(m.SilenceMs < 0, "silence_ms: is negative"), checkID(m.ID)),
		node:    &m.ID, done: fmt.Sprintf("node %d has left", m.ID), perform: m.perform,
		Preview: m.preview(drain.ForceAfter), observe: m.observe,
	}
}

// perform adds the partitions that have lost their quorum to the response to a forced removal.
func (m RemoveNode) perform(o *Options, r *http.Request) (int, Changed) {
	status, answer := o.perform(r, m)
	if status == http.StatusOK && m.Force && o.Node != nil {
		answer.Message = strings.Join(append(o.recoveries(r.Context(), m.ID), answer.Message), "; ")
	}
	return status, answer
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

// CancelRemoval makes a draining node active again. The replicas that have moved stay where they are.
type CancelRemoval struct {
	ID int32 `json:"node_id"`
}

// Action implements Change.
func (m CancelRemoval) Action() Action {
	return Action{
		Path: "/admin/cancel-removal", Audit: audited("CancelRemoval", brokerResource(m.ID)),
		Request: controller.CancelDrain{Broker: m.ID}, invalid: checkID(m.ID), node: &m.ID,
		done:    fmt.Sprintf("node %d is not being removed now; replicas that have moved are not moved back", m.ID),
		Preview: Preview{Question: fmt.Sprintf("Keep node %d?", m.ID), Verb: "Keep"},
	}
}

// Maintenance starts or ends the maintenance of a node. The error is ErrStored while a node in maintenance
// leads partitions that another node can lead.
type Maintenance struct {
	ID *int32 `json:"node_id,omitempty"` // nil means the node that is asked
	On *bool  `json:"on"`
}

// Action implements Change.
func (m Maintenance) Action() Action {
	id, on := orZero(m.ID), orZero(m.On)
	name, done := "MaintenanceOff", "node %d is not in maintenance"
	if on {
		name, done = "MaintenanceOn", "node %d is in maintenance"
	}
	return Action{
		Path: "/admin/maintenance", Audit: audited(name, brokerResource(id)),
		Request: controller.SetMaintenance{Broker: id, On: on},
		invalid: errors.Join(checkID(id), checkSwitch(m.On)),
		node:    m.ID, done: fmt.Sprintf(done, id), perform: m.perform,
		Preview: m.preview(), observe: m.observe,
	}
}

func (m Maintenance) perform(o *Options, r *http.Request) (int, Changed) {
	return o.perform(r, m.on(o))
}

// on fills in the node that is asked.
func (m Maintenance) on(o *Options) Maintenance {
	if m.ID == nil {
		m.ID = new(o.Status().NodeID)
	}
	return m
}

// AutomaticMoves allows or forbids the moves that nobody has asked for.
type AutomaticMoves struct {
	On *bool `json:"on"`
}

// Action implements Change.
func (m AutomaticMoves) Action() Action {
	on := orZero(m.On)
	name, done := "AutomaticMovesOn", "automatic moves are on"
	if !on {
		name = "AutomaticMovesOff"
		done = "automatic moves are off: running moves finish, and failed nodes are not repaired"
	}
	return Action{
		Path: "/admin/automatic-moves", Audit: audited(name), Request: controller.SetAutomaticMoves{On: on},
		Standalone: true, invalid: checkSwitch(m.On), done: done, Preview: m.preview(), observe: m.observe,
	}
}

// Acknowledge removes reports of loss. It names the last one that the caller has read, so that none goes
// unseen.
type Acknowledge struct {
	Through uint64 `json:"through"`
}

// Action implements Change.
func (m Acknowledge) Action() Action {
	return Action{
		Path: "/admin/acknowledge", Audit: audited("Acknowledge", fmt.Sprintf("LOSS:%d", m.Through)),
		Request: controller.AcknowledgeLosses(m.Through), Standalone: true,
		invalid: errorIf(m.Through == 0,
			"through: is missing; it is the id of a report in the losses of /admin/status"),
		done:    fmt.Sprintf("the reports of loss up to %d are acknowledged", m.Through),
		Preview: Preview{Question: "Acknowledge the reports of loss?", Verb: "Acknowledge"},
	}
}

// GiveUpDisk replaces the replicas on a failed disk of the node that is asked, without waiting for
// reconciler.repair_after. The error says which replicas are left, and why.
type GiveUpDisk struct {
	Dir   string `json:"dir"`   // an entry of data_dirs, or a failed shard of the first
	Force bool   `json:"force"` // also those that may have the only copy of acknowledged records
}

// Action implements Change.
func (m GiveUpDisk) Action() Action {
	return Action{
		Path: "/admin/disks/give-up", Audit: audited("GiveUpDisk", "DISK:"+m.Dir), Standalone: true,
		invalid: errorIf(m.Dir == "", "dir: is missing; it is an entry of data_dirs, or a failed shard"),
		done:    "the replicas of " + m.Dir + " are given up, and start anew on other disks",
		Preview: m.preview(),
	}
}

// Rebalance spreads replicas and leaders evenly over the nodes and racks. The request returns once it is
// stored. Status.Reassigning is above 0 until the rebalance has ended.
type Rebalance struct {
	// KeepManual leaves out the partitions that were placed by hand. It has a route of its own.
	KeepManual bool `json:"-"`
}

// Action implements Change.
func (m Rebalance) Action() Action {
	action := Action{
		Path: "/admin/rebalance/keep-manual", Audit: audited("Rebalance"), Standalone: true,
		Request:     controller.Rebalance{KeepManual: m.KeepManual},
		ignoresBody: true, done: "replicas are being spread over the nodes",
		Preview: Preview{Question: "Balance the nodes?", Verb: "Balance"}, observe: m.observe,
	}
	if !m.KeepManual {
		action.Path, action.perform = "/admin/rebalance", m.releaseManual
	}
	return action
}

// releaseManual counts the partitions that were placed by hand before the rebalance releases them.
func (m Rebalance) releaseManual(o *Options, r *http.Request) (int, Changed) {
	pinned := o.fullStatus().Pinned
	status, answer := o.perform(r, m)
	if status == http.StatusOK && pinned > 0 {
		answer.Message += fmt.Sprintf("; %s released, and may move",
			counted(pinned, "partition that was placed by hand is", "partitions that were placed by hand are"))
	}
	return status, answer
}

// AddReplicas adds replicas to the partitions that have fewer than the configured replication factor. The
// request returns once it is stored. Status.Growing has the topics that remain.
type AddReplicas struct {
	// Topics limits the request. It has a route of its own.
	Topics []string `json:"topics,omitempty"`
}

const addToTopicsPath = "/admin/add-replicas"

// Action implements Change.
func (m AddReplicas) Action() Action {
	action := Action{
		Path: addToTopicsPath, Audit: audited("RaiseCopies", resources("TOPIC:", m.Topics)...),
		Request: controller.AddReplicas{Topics: m.Topics}, done: "partitions are getting their missing replicas",
		Preview: Preview{Question: "Add the missing replicas?", Verb: "Add replicas"}, observe: m.observe,
	}
	if len(m.Topics) == 0 {
		action.Path, action.ignoresBody = "/admin/raise-copies", true
	}
	return action
}

// readAddToTopics refuses a request without topics, which would mean all of them.
func readAddToTopics(w http.ResponseWriter, r *http.Request) (Change, bool) {
	var request AddReplicas
	if !read(w, r, &request) {
		return nil, false
	}
	if len(request.Topics) == 0 {
		writeJSON(w, http.StatusBadRequest, Changed{Message: "topics: names no topic"})
	}
	return request, len(request.Topics) > 0
}

// Bootstrap bootstraps a cluster without some of the configured initial voters, for which the other nodes
// would wait. It is refused once a cluster exists.
type Bootstrap struct {
	Without []int32 `json:"without"` // nodes that will not come; they may join later
}

// Action implements Change.
func (m Bootstrap) Action() Action {
	return Action{
		Path: "/admin/found", Audit: audited("Found"),
		invalid: errorIf(len(m.Without) == 0,
			"without: names no node; a cluster whose nodes are all present bootstraps itself"),
		done:    "a cluster is being bootstrapped without " + strings.Trim(fmt.Sprint(m.Without), "[]"),
		Preview: Preview{Question: "Bootstrap the cluster without these nodes?", Verb: "Bootstrap"},
	}
}

func checkID(id int32) error { return errorIf(id < 0, "node_id: is missing or negative") }

func checkSwitch(on *bool) error { return errorIf(on == nil, "on: is missing; it is true or false") }

// errorIf returns an error with the text if wrong is true, and otherwise nil.
func errorIf(wrong bool, text string) error {
	if wrong {
		return errors.New(text)
	}
	return nil
}

// orZero reads an optional field, because Action is also called before a body is checked.
func orZero[T any](field *T) T { return *cmp.Or(field, new(T)) }
