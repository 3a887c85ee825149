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

// changer carries out the changes that the HTTP listener is asked for, on its goroutines.
func (a *Actor) changer(c *kit.Context) func(ctx context.Context, change any) error {
	if a.cluster == nil {
		return func(context.Context, any) error { return errAlone }
	}
	one := changer{
		system: a.system, metadata: c.Self().Child(nameMetadata), partitions: c.Self().Child(namePartitions),
		current: a.current,
	}
	return one.change
}

// errAlone is the answer to changes of nodes on a node that runs alone and cannot have others.
var errAlone = errors.New("this node was started without [[peers]] and is a cluster of its own; " +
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
	case admin.Found:
		founding, err := kit.Ask[metadata.Founding](ctx, r.system, r.metadata, func(replyTo kit.Address) any {
			return metadata.Found{Without: m.Without, ReplyTo: replyTo}
		})
		return errors.Join(err, founding.Err)
	case admin.RaiseCopies:
		_, err := r.submit(ctx, controller.RaiseCopies{})
		return err
	case admin.Rebalance:
		_, err := r.submit(ctx, controller.Rebalance{})
		return err
	}
	return fmt.Errorf("unknown kind of change %T", change)
}

// remove empties a node and then removes it. Each call does what is possible at that moment.
func (r changer) remove(ctx context.Context, m admin.RemoveNode) error {
	if r.current.Image().Broker(m.ID) != nil {
		_, err := r.submit(ctx, controller.Drain{Broker: m.ID, Force: m.Force || m.FewerCopies})
		if protocol.CodeOf(err) == protocol.RequestTimedOut { // the next call continues from there
			return fmt.Errorf("%w: %w", admin.ErrUnderWay, err)
		}
		if err != nil {
			return err
		}
		left := replicasOn(r.current.Image(), m.ID)
		if left > 0 && m.Force {
			return r.forsake(ctx, m, left)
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
		// They are of a topic that was made meanwhile.
		return fmt.Errorf("%w: %w", admin.ErrUnderWay, err)
	}
	return err
}

// moveWitnesses moves the witnesses on a node that leaves to other nodes. Partitions need them until their
// groups have replaced them: without its witness a replica cannot do without the other one. Only for a node
// that is given up there is no wait, since there may be no leader to replace them.
func (r changer) moveWitnesses(ctx context.Context, m admin.RemoveNode) error {
	for topic := range r.current.Image().Topics() {
		if !slices.ContainsFunc(topic.Partitions, func(p image.Partition) bool {
			return p.Witness != 0 && p.Witness.Broker() == m.ID
		}) {
			continue
		}
		_, err := r.submit(ctx, controller.SeatWitnesses{ID: topic.ID, Avoid: m.ID})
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
		done, err := r.askToForsake(ctx, m.ID, silence)
		if err != nil || done.Silent >= silence {
			return err
		}
	}
	return fmt.Errorf("%w: %d partitions of two replicas still need node %d, until both are in sync",
		admin.ErrUnderWay, left, m.ID)
}

// defaultSilence is how long a node has to have been silent before it is given up, if the request does not
// say.
const defaultSilence = time.Minute

// forsake gives up a node that does not answer, as far as that is possible by now, and says what is left to
// do.
func (r changer) forsake(ctx context.Context, m admin.RemoveNode, left int) error {
	silence := silenceOf(m)
	done, err := r.askToForsake(ctx, m.ID, silence)
	if err != nil {
		return err
	}
	text := fmt.Sprintf("%d replicas are left on node %d", left, m.ID)
	if done.Silent > 0 {
		text += ", which does not answer"
	}
	if len(done.Refounded) > 0 {
		text += "; the majority of some partitions is lost: " + whatIsLeft(done.Refounded)
	}
	if len(done.Waiting) > 0 {
		text += "; " + whatWaits(done.Waiting, m.ID, silence)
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

func (r changer) askToForsake(
	ctx context.Context, broker int32, silence time.Duration,
) (replicamanager.Forsaken, error) {
	return kit.Ask[replicamanager.Forsaken](ctx, r.system, r.partitions, func(replyTo kit.Address) any {
		return replicamanager.Forsake{Broker: broker, Silence: silence, ReplyTo: replyTo}
	})
}

// whatWaits names the partitions that cannot go on before some nodes have answered.
func whatWaits(waiting []replicamanager.Waiting, leaves int32, silence time.Duration) string {
	named := make(map[string][]string)
	for _, one := range waiting {
		whom := " wait for node " + listed(one.For)
		if slices.Equal(one.For, []int32{leaves}) {
			whom += fmt.Sprintf(", and what is on it alone is given up once it has been silent for %v", silence)
		}
		named[whom] = append(named[whom], fmt.Sprintf("%s-%d", one.Topic, one.Partition))
	}
	return sentences(named)
}

// whatIsLeft names the remaining data of partitions that have lost their majority.
func whatIsLeft(refounded []image.Refounded) string {
	named := make(map[string][]string)
	for _, one := range refounded {
		with := " go on without records"
		if len(one.Kept) > 0 {
			with = " go on with what is on node " + listed(one.Kept)
		}
		named[with] = append(named[with], fmt.Sprintf("%s-%d", one.Topic, one.Partition))
	}
	return sentences(named)
}

// listed returns nodes as a sentence names them.
func listed(nodes []int32) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(nodes), "[]"), " ", ", ")
}

// maxToldOf is the largest number of partitions that a sentence names.
const maxToldOf = 20

// sentences joins the texts about partitions, with partitions of the same text together.
func sentences(named map[string][]string) string {
	var parts []string
	for _, said := range slices.Sorted(maps.Keys(named)) {
		who := named[said]
		text := strings.Join(who[:min(len(who), maxToldOf)], ", ")
		if more := len(who) - maxToldOf; more > 0 {
			text += fmt.Sprintf(" and %d more", more)
		}
		parts = append(parts, text+said)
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

// witnessesOn counts the partitions whose groups may count on a witness on a broker.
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

// submit has the controller make a change and returns the result when the image of this node has it.
func (r changer) submit(ctx context.Context, request any) (image.Event, error) {
	submitted, err := kit.Ask[metadata.Submitted](ctx, r.system, r.metadata, func(replyTo kit.Address) any {
		return metadata.Submit{Request: request, ReplyTo: replyTo}
	})
	if err != nil {
		return nil, err
	}
	return submitted.Event, submitted.Err
}
