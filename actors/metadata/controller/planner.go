package controller

import (
	"fmt"
	"io"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

// MaxPartitions bounds the partitions that one request may make, as Kafka's controller does.
const MaxPartitions = 10_000

// Planner turns requests into commands. It has no state of its own.
type Planner struct {
	broker  int32
	static  map[string]string
	random  io.Reader
	cluster Cluster
}

// Cluster gives a Planner the live state of the brokers, which the image does not have. The functions may
// be nil, and are called on any goroutine.
type Cluster struct {
	Alive     func(broker int32) bool              // nil: all brokers are alive
	Fitness   func(broker int32) placement.Fitness // nil: all brokers are fit
	Directory func(broker int32) (string, bool)    // directory id of a running broker; nil: unknown
	Features  features.Ranges                      // supported levels; nil: features.Supported

	// AdmitReplicas returns an error if a broker cannot go from held to wanted replicas.
	AdmitReplicas func(broker int32, held, wanted int) error
	// Account admits the metadata that clients add. It is that of the controller's node.
	Account *capacity.Account
	// IsOn reports whether the settings of the cluster turn a feature on. If it is nil, none is.
	IsOn func(systemtopics.Feature) bool
}

// NewPlanner returns the planner of a broker. static holds the settings of its configuration file under
// Kafka's names, and random is the source of topic ids. It fails if a static config is invalid.
func NewPlanner(broker int32, static map[string]string, random io.Reader) (*Planner, error) {
	if problems := kafkaconfig.CheckStatic(static); problems != nil {
		return nil, fmt.Errorf("broker configs: %s", strings.Join(problems, "; "))
	}
	return &Planner{broker: broker, static: static, random: random}, nil
}

// In returns a copy of the planner that takes the live state of the brokers from cluster.
func (p *Planner) In(cluster Cluster) *Planner {
	within := *p
	within.cluster = cluster
	return &within
}

// alive reports whether a broker is known to run.
func (p *Planner) alive(broker int32) bool { return p.cluster.Alive == nil || p.cluster.Alive(broker) }

// observe returns the live state of a broker.
func (p *Planner) observe(broker *image.Broker) placement.Node {
	node := placement.Node{For: placement.SettleTime}
	if p.cluster.Fitness != nil {
		node.Fitness = p.cluster.Fitness(broker.ID)
	}
	node.Available = p.available(broker.ID, broker) && node.Fitness != placement.Stalled
	return node
}

// Plan is the result of a request.
type Plan struct {
	// Command is to be proposed; nil when there is nothing to change.
	Command *metadatapb.Command
	// Next is the image after the command, and Event what the command changes. Without a command they are the
	// current image and what the request would have changed.
	Next  *image.Image
	Event image.Event
}

// Plan validates a request against tail, the image that includes all proposed commands. It panics if
// request is not one of this package's request types.
func (p *Planner) Plan(tail *image.Image, request any) (Plan, error) {
	if stored, is := request.(Stored); is {
		return p.plan(tail, stored.Request)
	}
	plan, err := p.plan(tail, request)
	if err == nil && plan.Command != nil {
		err = p.admitMetadata(tail, plan.Next, request)
	}
	if err != nil {
		return Plan{}, err
	}
	return plan, nil
}

func (p *Planner) plan(tail *image.Image, request any) (Plan, error) {
	switch r := request.(type) {
	case CreateTopic:
		command, err := p.createTopic(tail, r)
		if isExemptFromCapacity(r) {
			return finish(tail, command, err, r.ValidateOnly)
		}
		return p.finishWithinCapacity(tail, command, err, r.ValidateOnly)
	case DeleteTopic:
		command, err := p.deleteTopic(tail, r)
		return finish(tail, command, err, false)
	case CreatePartitions:
		command, err := p.createPartitions(tail, r)
		if continuesRestore(tail, r) {
			return finish(tail, command, err, r.ValidateOnly)
		}
		return p.finishWithinCapacity(tail, command, err, r.ValidateOnly)
	case AlterConfig:
		command, err := p.alterConfig(tail, r)
		return finish(tail, command, err, r.ValidateOnly)
	case RegisterBroker:
		command, err := p.registerBroker(tail, r)
		return finish(tail, command, err, false)
	case UnregisterBroker:
		command, err := unregisterBroker(tail, r)
		return finish(tail, command, err, false)
	case ExpectBroker:
		command, err := expectBroker(tail, r)
		return finish(tail, command, err, false)
	case ReassignPartition:
		command, err := reassignPartition(tail, r)
		if r.Brokers == nil { // A cancellation only keeps the replicas that are there.
			return finish(tail, command, err, false)
		}
		return p.finishWithinCapacity(tail, command, err, false)
	case ForceReconfigure:
		return p.forceReconfigure(tail, r)
	case CompleteReassignment:
		return completeReassignment(tail, r)
	case AssignWitnesses:
		return releaseWitnesses(tail, r)
	case AllocateProducerIDs:
		command, err := allocateProducerIDs(tail, r)
		return finish(tail, command, err, false)
	case UpdateFeatures:
		command, err := p.updateFeatures(tail, r)
		return finish(tail, command, err, r.ValidateOnly)
	case FormCluster:
		command, err := p.formCluster(tail, r)
		return finish(tail, command, err, false)
	}
	return p.planPlacement(tail, request)
}

// planAccess plans the changes of ACLs, members, users, quotas and tokens.
func (p *Planner) planAccess(tail *image.Image, request any) (Plan, error) {
	switch r := request.(type) {
	case AlterMembers:
		command, err := alterMembers(tail, r)
		return finish(tail, command, err, false)
	case CreateACLs:
		command, err := createACLs(tail, r)
		return finish(tail, command, err, false)
	case DeleteACLs:
		command, err := deleteACLs(tail, r)
		return finish(tail, command, err, false)
	case AlterCredential:
		command, err := p.alterCredential(tail, r)
		return finish(tail, command, err, false)
	case AlterQuota:
		command, err := alterQuota(tail, r)
		return finish(tail, command, err, r.ValidateOnly)
	case CreateToken:
		command, err := createToken(tail, r)
		return finish(tail, command, err, false)
	case LimitToken:
		command, err := limitToken(tail, r)
		return finish(tail, command, err, false)
	case SweepTokens:
		return finish(tail, sweepTokens(tail, r), nil, false)
	}
	panic(fmt.Sprintf("BUG: got request %T, want one of package controller", request))
}

// finish applies the command to the tail. The checks before it must have refused every command that the image
// rejects.
func finish(tail *image.Image, command *metadatapb.Command, err error, validateOnly bool) (Plan, error) {
	if err == nil {
		err = raiseFormat(tail, command)
	}
	if err != nil {
		return Plan{}, err
	}
	next, event := tail.Apply(command)
	if rejected, is := event.(image.Rejected); is {
		panic(fmt.Sprintf("BUG: got %v for a checked command, want none", rejected.Err))
	}
	if validateOnly || changesNothing(command) {
		return Plan{Next: tail, Event: event}, nil
	}
	return Plan{Command: command, Next: next, Event: event}, nil
}

// changesNothing reports whether a command would leave the image as it is.
func changesNothing(command *metadatapb.Command) bool {
	alter, update, acls := command.GetAlterConfig(), command.GetUpdateFeatures(), command.GetAlterAcls()
	quota, tokens, members := command.GetAlterQuota(), command.GetAlterTokens(), command.GetAlterMembers()
	return alter != nil && len(alter.GetSet()) == 0 && len(alter.GetRemove()) == 0 ||
		update != nil && len(update.GetFeatures()) == 0 ||
		acls != nil && len(acls.GetAdd()) == 0 && len(acls.GetRemove()) == 0 ||
		members != nil && len(members.GetAdd())+len(members.GetAddOrphaned())+len(members.GetRemove()) == 0 ||
		quota != nil && len(quota.GetLimits()) == 0 ||
		tokens != nil && tokens.GetSet() == nil && len(tokens.GetRemove()) == 0
}

// layers returns the config layers of this broker, without those of a topic.
func (p *Planner) layers(i *image.Image) kafkaconfig.Layers {
	return kafkaconfig.LayersOf(i, p.broker, p.static, nil)
}

func refuse(code protocol.Code, format string, args ...any) error {
	return protocol.Errorf(code, format, args...)
}
