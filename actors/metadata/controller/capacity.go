package controller

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/internal/capacity"
)

// isExemptFromCapacity reports whether a topic is restored from a backup, or belongs to the cluster itself.
// Stored data needs such topics, as it needs repairs, so the capacity of the brokers does not refuse them.
func isExemptFromCapacity(r CreateTopic) bool { return !r.ID.IsZero() || systemtopics.Has(r.Name) }

// continuesRestore reports whether CreatePartitions belongs to a restore, which is exempt from the capacity.
func continuesRestore(tail *image.Image, r CreatePartitions) bool {
	topic := tail.Topic(r.Topic)
	return topic != nil && topic.Configs[kafkaconfig.RestorePending] != ""
}

// finishWithinCapacity is finish for a command with which a client asks for replicas.
func (p *Planner) finishWithinCapacity(
	tail *image.Image, command *metadatapb.Command, err error, validateOnly bool,
) (Plan, error) {
	plan, err := finish(tail, command, err, false)
	if err == nil && p.cluster.AdmitReplicas != nil {
		err = p.checkCapacity(tail, plan.Next)
	}
	switch {
	case err != nil:
		return Plan{}, err
	case validateOnly:
		return Plan{Next: tail, Event: plan.Event}, nil
	}
	return plan, nil
}

// checkCapacity refuses a change that gives a broker more replicas than it can hold.
func (p *Planner) checkCapacity(tail, next *image.Image) error {
	for _, broker := range next.Brokers() {
		before, after := tail.AssignedTo(broker.ID), next.AssignedTo(broker.ID)
		held, wanted := before.Replicas+before.Witnesses, after.Replicas+after.Witnesses
		if wanted <= held {
			continue
		}
		if err := p.cluster.AdmitReplicas(broker.ID, held, wanted); err != nil {
			return err
		}
	}
	return nil
}

// Stored wraps a request whose metadata is stored already, in a backup or in the source of a mirror. The
// memory of the controller does not refuse it, because a part of the ACLs may allow more than all of them.
type Stored struct{ Request any }

// usualConfigBytes is the size up to which the configs of a topic are never refused. Operators shorten the
// retention of a full node with them, and mirrors keep their state there.
const usualConfigBytes = 4 << 10

// admitMetadata refuses a client's request that adds more metadata than the node has room for.
func (p *Planner) admitMetadata(tail, next *image.Image, request any) error {
	switch r := request.(type) {
	case CreateACLs, AlterMembers, AlterCredential, AlterQuota, CreateToken:
	case CreateTopic:
		if isExemptFromCapacity(r) || configBytes(next.Topic(r.Name).Configs) <= usualConfigBytes {
			return nil
		}
	case AlterConfig:
		if r.Topic != "" && configBytes(next.Topic(r.Topic).Configs) <= usualConfigBytes {
			return nil
		}
	default:
		return nil
	}
	before := tail.Footprint()
	for kind, after := range next.Footprint() {
		if growth := after.Bytes - before[kind].Bytes; growth > 0 {
			if refusal := p.cluster.Account.Admit(capacity.Metadata, kind, growth); refusal != nil {
				return refusal
			}
		}
	}
	return nil
}

func configBytes(configs image.Configs) (bytes int) {
	for name, value := range configs {
		bytes += len(name) + len(value)
	}
	return bytes
}
