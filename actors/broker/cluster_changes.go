package broker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/admin"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/replicamanager"
	"github.com/chronik-go/chronik/protocol"
)

// changer returns the function with which HTTP handlers add and remove nodes and make other cluster changes.
// That function blocks.
func (a *Actor) changer(c *kit.Context) func(ctx context.Context, change any) error {
	if a.cluster == nil {
		return func(context.Context, any) error { return errStandalone }
	}
	one := changer{
		system: a.system, metadata: c.Self().Child(nameMetadata), partitions: c.Self().Child(namePartitions),
		current: a.current,
	}
	return one.change
}

// errStandalone fails cluster changes on a node that has no peer listener.
var errStandalone = errors.New("this node was started without [[peers]] and is a cluster of its own; " +
	"docs/nodes-and-disks.md says how others join it")

type changer struct {
	system     *kit.System
	metadata   kit.Address
	partitions kit.Address
	current    *metadata.Current
}

func (r changer) change(ctx context.Context, change any) error {
	switch m := change.(type) {
	case admin.AddNode:
		_, err := r.submit(ctx, controller.ExpectBroker{ID: m.ID, Raft: m.Raft, Kafka: m.Kafka})
		return err
	case admin.RemoveNode:
		return r.remove(ctx, m)
	case admin.Bootstrap:
		accepted, err := kit.Ask[metadata.BootstrapAccepted](ctx, r.system, r.metadata,
			func(replyTo kit.Address) any {
				return metadata.Bootstrap{Without: m.Without, ReplyTo: replyTo}
			})
		return errors.Join(err, accepted.Err)
	case admin.AddReplicas:
		_, err := r.submit(ctx, controller.RaiseReplication{})
		return err
	case admin.Rebalance:
		_, err := r.submit(ctx, controller.Rebalance{})
		return err
	}
	return fmt.Errorf("unknown kind of change %T", change)
}

// remove decommissions a broker: it moves the broker's replicas and witnesses away, and then unregisters it.
// Each call makes what progress it can, and returns admin.ErrUnderWay if the caller has to poll again.
func (r changer) remove(ctx context.Context, m admin.RemoveNode) error {
	if r.current.Image().Broker(m.ID) != nil {
		_, err := r.submit(ctx, controller.Drain{Broker: m.ID, Force: m.Force || m.FewerReplicas})
		if protocol.CodeOf(err) == protocol.RequestTimedOut { // the next call continues from there
			return fmt.Errorf("%w: %w", admin.ErrUnderWay, err)
		}
		if err != nil {
			return err
		}
		left := replicasOn(r.current.Image(), m.ID)
		if left > 0 && m.Force {
			return r.forceRemove(ctx, m, left)
		}
		if left > 0 {
			return fmt.Errorf("%w: %d replicas are left on node %d", admin.ErrUnderWay, left, m.ID)
		}
		if err := r.moveWitnesses(ctx, m); err != nil {
			return err
		}
	}
	_, err := r.submit(ctx, controller.UnregisterBroker{ID: m.ID})
	if protocol.CodeOf(err) == protocol.BrokerIDNotRegistered && r.current.Image().Retired(m.ID) {
		return nil // by an earlier call, whose answer may have been lost
	}
	if left := replicasOn(r.current.Image(), m.ID); err != nil && left > 0 {
		// These replicas belong to a topic that was created meanwhile.
		return fmt.Errorf("%w: %w", admin.ErrUnderWay, err)
	}
	return err
}

// moveWitnesses reassigns the witnesses on a broker that is being decommissioned. It returns
// admin.ErrUnderWay until the Raft groups have replaced them, because a partition with two replicas needs
// its witness to keep a quorum when one replica fails. A forced removal of a dead broker does not wait,
// since there may be no leader to replace them.
func (r changer) moveWitnesses(ctx context.Context, m admin.RemoveNode) error {
	for topic := range r.current.Image().Topics() {
		if !slices.ContainsFunc(topic.Partitions, func(p image.Partition) bool {
			return p.Witness != 0 && p.Witness.Broker() == m.ID
		}) {
			continue
		}
		_, err := r.submit(ctx, controller.AssignWitnesses{ID: topic.ID, Avoid: m.ID})
		switch protocol.CodeOf(err) {
		case protocol.None, protocol.UnknownTopicID: // it was deleted meanwhile
		case protocol.RequestTimedOut:
			return fmt.Errorf("%w: %w", admin.ErrUnderWay, err)
		default:
			return err
		}
	}
	left := witnessesOn(r.current.Image(), m.ID)
	if left == 0 {
		return nil
	}
	if m.Force {
		silence := silenceOf(m)
		done, err := r.requestForceRemove(ctx, m.ID, silence)
		if err != nil || done.Silent >= silence {
			return err
		}
	}
	return fmt.Errorf("%w: %d partitions of two replicas still need node %d, until both are in sync",
		admin.ErrUnderWay, left, m.ID)
}

// defaultSilence is the default for how long a broker must have been unreachable before it is force-removed.
const defaultSilence = time.Minute

// forceRemove advances the forced removal of a dead broker. Its error describes what remains to be done.
func (r changer) forceRemove(ctx context.Context, m admin.RemoveNode, left int) error {
	silence := silenceOf(m)
	done, err := r.requestForceRemove(ctx, m.ID, silence)
	if err != nil {
		return err
	}
	text := fmt.Sprintf("%d replicas are left on node %d", left, m.ID)
	if done.Silent > 0 {
		text += ", which does not answer"
	}
	if len(done.Refounded) > 0 {
		text += "; the majority of some partitions is lost: " + describeRecovered(done.Refounded)
	}
	if len(done.Waiting) > 0 {
		text += "; " + describeBlocked(done.Waiting, m.ID, silence)
	}
	if done.Err != nil {
		text += "; not everything could be done yet: " + done.Err.Error()
	}
	return fmt.Errorf("%w: %s", admin.ErrUnderWay, text)
}

func silenceOf(m admin.RemoveNode) time.Duration {
	if m.SilenceMs == 0 {
		return defaultSilence
	}
	return time.Duration(m.SilenceMs) * time.Millisecond
}

func (r changer) requestForceRemove(
	ctx context.Context, broker int32, silence time.Duration,
) (replicamanager.ForceRemoved, error) {
	return kit.Ask[replicamanager.ForceRemoved](ctx, r.system, r.partitions, func(replyTo kit.Address) any {
		return replicamanager.ForceRemove{Broker: broker, Silence: silence, ReplyTo: replyTo}
	})
}

// describeBlocked lists the partitions whose recovery waits for unreachable nodes.
func describeBlocked(waiting []replicamanager.BlockedPartition, leaves int32, silence time.Duration) string {
	named := make(map[string][]string)
	for _, one := range waiting {
		whom := " wait for node " + joinIDs(one.For)
		if slices.Equal(one.For, []int32{leaves}) {
			whom += fmt.Sprintf(", and what is on it alone is given up once it has been silent for %v", silence)
		}
		named[whom] = append(named[whom], fmt.Sprintf("%s-%d", one.Topic, one.Partition))
	}
	return sentences(named)
}

// describeRecovered lists the partitions that lost their quorum, and the replicas that they were recovered
// from.
func describeRecovered(recovered []image.Refounded) string {
	named := make(map[string][]string)
	for _, one := range recovered {
		with := " go on without records"
		if len(one.Kept) > 0 {
			with = " go on with what is on node " + joinIDs(one.Kept)
		}
		named[with] = append(named[with], fmt.Sprintf("%s-%d", one.Topic, one.Partition))
	}
	return sentences(named)
}

// joinIDs formats node ids as "1, 2, 3".
func joinIDs(nodes []int32) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(nodes), "[]"), " ", ", ")
}

// maxListedPartitions bounds how many partitions one sentence lists.
const maxListedPartitions = 20

// sentences joins one sentence for each key of named, which maps the end of a sentence to the partitions
// that it is about.
func sentences(named map[string][]string) string {
	var parts []string
	for _, suffix := range slices.Sorted(maps.Keys(named)) {
		who := named[suffix]
		text := strings.Join(who[:min(len(who), maxListedPartitions)], ", ")
		if more := len(who) - maxListedPartitions; more > 0 {
			text += fmt.Sprintf(" and %d more", more)
		}
		parts = append(parts, text+suffix)
	}
	return strings.Join(parts, "; ")
}

// replicasOn counts the partitions that have a replica on a broker.
func replicasOn(i *image.Image, broker int32) int {
	return partitionsWith(i, func(p image.Partition) bool {
		_, here := p.ReplicaOn(broker)
		return here
	})
}

// witnessesOn counts the partitions whose quorum may include a witness on the broker.
func witnessesOn(i *image.Image, broker int32) int {
	return partitionsWith(i, func(p image.Partition) bool {
		_, here := p.WitnessOn(broker)
		return here
	})
}

func partitionsWith(i *image.Image, has func(image.Partition) bool) (count int) {
	for topic := range i.Topics() {
		for _, p := range topic.Partitions {
			if has(p) {
				count++
			}
		}
	}
	return count
}

// submit sends a request to the controller, and returns the result once this node's metadata image includes
// it.
func (r changer) submit(ctx context.Context, request any) (image.Event, error) {
	submitted, err := kit.Ask[metadata.Submitted](ctx, r.system, r.metadata, func(replyTo kit.Address) any {
		return metadata.Submit{Request: request, ReplyTo: replyTo}
	})
	if err != nil {
		return nil, err
	}
	return submitted.Event, submitted.Err
}
