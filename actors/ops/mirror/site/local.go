package site

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/registry/idgaps"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

const (
	localTimeout = 10 * time.Second
	// replyMargin lets the actor that was asked give its own error first.
	replyMargin = time.Second
	// maxConflicts bounds how often a change is tried again after somebody else has made one.
	maxConflicts = 10
)

// Local sends requests to this cluster.
type Local struct{ *request.Env }

// Submit returns the step that has the controller make a change. The image of this node then has it.
func (l Local) Submit(change any) steps.Step {
	return func(c *kit.Context, done steps.Done) {
		steps.Ask(c, localTimeout+replyMargin, func(replyTo kit.Address) {
			metadata.Call(l.Metadata, 0, metadata.Submit{
				Request: change, IsStored: true, Timeout: localTimeout, ReplyTo: replyTo,
			})
		}, func(c *kit.Context, submitted metadata.Submitted, err error) { done(c, cmp.Or(err, submitted.Err)) })
	}
}

// AwaitPeers is the step after which all healthy nodes have the changes that this node has. It never fails.
func (l Local) AwaitPeers(c *kit.Context, done steps.Done) {
	steps.Ask(c, metadata.AwaitTimeout+replyMargin, func(replyTo kit.Address) {
		l.Metadata.Call(replyTo, 0, func(to kit.Address) kit.Request { return metadata.AwaitPeers{ReplyTo: to} })
	}, func(c *kit.Context, _ metadata.PeersAwaited, _ error) { done(c, nil) })
}

// CatchUp is the step after which the image of this node has every change that was complete before it.
func (l Local) CatchUp(c *kit.Context, done steps.Done) {
	l.Submit(controller.AlterConfig{AllBrokers: true})(c, done)
}

// Change returns the step that submits what plan makes of the current image, unless that is nil. It plans
// again if somebody else has changed the mirror or the topic meanwhile.
func (l Local) Change(plan func(*image.Image) (change any, err error)) steps.Step {
	var attempt func(*kit.Context, steps.Done, int)
	attempt = func(c *kit.Context, done steps.Done, conflicts int) {
		change, err := plan(l.Image())
		if change == nil || err != nil {
			done(c, err)
			return
		}
		l.Submit(change)(c, func(c *kit.Context, err error) {
			if protocol.CodeOf(err) != protocol.InvalidUpdateVersion || conflicts == maxConflicts {
				done(c, err)
				return
			}
			steps.InOrder(l.CatchUp, func(c *kit.Context, done steps.Done) { attempt(c, done, conflicts+1) })(c, done)
		})
	}
	return func(c *kit.Context, done steps.Done) { attempt(c, done, 0) }
}

// ChangeMirror is Change for a stored mirror. edit reports whether it has changed anything.
func (l Local) ChangeMirror(name string, edit func(*image.Mirror) bool) steps.Step {
	return l.Change(func(i *image.Image) (any, error) {
		mirror, found := image.FindMirror(i, name)
		if !found {
			return nil, fmt.Errorf("there is no mirror %q", name)
		}
		if !edit(&mirror) {
			return nil, nil
		}
		return controller.SetMirror(mirror), nil
	})
}

// ChangeCopies is Change for the copy states of topics, of which those that are gone are skipped. edit
// reports whether it has changed anything.
func (l Local) ChangeCopies(topics []*image.Topic, edit func(*image.Topic, *image.Copy) bool) steps.Step {
	return steps.Each(topics, Parallel, func(c *kit.Context, known *image.Topic, done steps.Done) {
		change := l.Change(func(i *image.Image) (any, error) {
			topic := i.TopicByID(known.ID)
			if topic == nil {
				return nil, nil
			}
			if state := topic.Copy.Value(); edit(topic, &state) {
				return controller.SetCopy(topic.Name, state), nil
			}
			return nil, nil
		})
		steps.Catch(change, func(err error) error { return fmt.Errorf("topic %s: %w", known.Name, err) })(c, done)
	})
}

// SkipSchemaIDs returns the step after which the schema registry leaves a gap before its next id, if its
// topic is among some that are about to become writable. The source may have given out ids that were not
// copied.
func (l Local) SkipSchemaIDs(topics []*image.Topic, size int64) steps.Step {
	for _, topic := range topics {
		if topic.Name == image.SchemasTopic && topic.Copy.Follows() {
			gap := idgaps.Due(fmt.Sprintf("mirror:%s:%d", topic.Copy.Mirror, topic.Copy.Since), size)
			return l.Submit(controller.AlterConfig{AllBrokers: true, Changes: []controller.Change{
				{Name: kafkaconfig.RegistryIDGaps, Operation: controller.Append, Value: gap},
			}})
		}
	}
	return steps.InOrder()
}

// ErrNoLeader is why a partition or a coordinator was not asked.
var ErrNoLeader = errors.New("it has no leader")

// AskBroker sends a request, whose version is set, to a node of this cluster.
func AskBroker[R kmsg.Response](c *kit.Context, l Local, node int32, request kmsg.Request,
	then func(*kit.Context, R, error),
) {
	if node < 0 {
		then(c, *new(R), ErrNoLeader)
		return
	}
	const timeout = interbroker.AttemptTimeout
	steps.Ask(c, timeout+replyMargin, func(replyTo kit.Address) {
		interbroker.Call(l.Brokers, interbroker.Ask{
			Node: node, Request: request, Timeout: timeout, ReplyTo: replyTo,
		})
	}, func(c *kit.Context, answered interbroker.Answered, err error) {
		response, _ := answered.Response.(R)
		if err = cmp.Or(err, answered.Err); err != nil {
			err = fmt.Errorf("node %d: %w", node, err)
		}
		then(c, response, err)
	})
}

// leader returns the node that leads a partition, below 0 if none is known.
func (l Local) leader(topic *image.Topic, index int32) int32 {
	return l.Leadership(topic.Partitions[index].Group, l.Replicas.LookupID(topic.ID, index)).Node
}
