package jobs

import (
	"context"
	"fmt"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// bare returns a tenant as it is while its topics are created. It owns their names, so they are never open to
// all. It has no limits, which the topics may have exceeded, and so no members either.
func bare(t *tenants.Tenant) tenants.Tenant { return tenants.Tenant{Name: t.Name, Prefix: t.Prefix} }

// planTenants decides which tenants of the backup come back. One that was set in this cluster stays.
func (r *restore) planTenants(i *image.Image) error {
	var own []string
	r.tenants = nil
	for _, stored := range r.backup.Tenants {
		t, err := tenants.Parse(string(stored))
		if err != nil {
			return fmt.Errorf("read the tenants of the backup: %w", err)
		}
		here, other := image.Tenants(i).Named(t.Name), image.Tenants(i).Overlapping(&t)
		if here != nil && here.Prefix != t.Prefix {
			other = here
		}
		switch {
		case other != nil:
			return protocol.Errorf(protocol.PolicyViolation, "the backup has the tenant %s with the prefix %s, and "+
				"this cluster has %s with %s; remove that one first", t.Name, t.Prefix, other.Name, other.Prefix)
		case here == nil || here.Digest() == t.Digest() || here.Digest() == bare(&t).Digest():
			r.tenants = r.tenants.With(&t)
		default:
			own = append(own, t.Name)
		}
	}
	r.noteNames(own, "These tenants exist here already, and keep their members and limits: %s.")
	return nil
}

// restoreTenants runs before the topics are created, and again after that.
func (r *restore) restoreTenants(ctx context.Context) error {
	lacksTopics := map[*tenants.Tenant]bool{}
	for _, topic := range r.report.Topics {
		if r.lackingPartitions(topic) > 0 {
			lacksTopics[r.tenants.OfTopic(topic.Name)] = true
		}
	}
	return each(ctx, len(r.tenants), func(ctx context.Context, at int) error {
		wanted := *r.tenants[at]
		if lacksTopics[r.tenants[at]] {
			wanted = bare(&wanted)
		}
		isStored := func() bool {
			here := image.Tenants(r.Env.Image()).Named(wanted.Name)
			if wanted.Version = 0; here != nil {
				wanted.Version = here.Version
			}
			return here != nil && here.Digest() == wanted.Digest()
		}
		if isStored() {
			return nil
		}
		// The repetition of a request whose answer was lost is refused for its version.
		if err := r.submitWithRetry(ctx, controller.SetTenant(wanted)); err != nil && !isStored() {
			return fmt.Errorf("restore the tenant %s: %w", wanted.Name, err)
		}
		return nil
	})
}

func (r *restore) lackingPartitions(topic *Topic) int {
	return max(0, len(topic.Partitions)-int(r.partitionsOf(image.TopicID(topic.ID))))
}

// checkLimits refuses, before anything is changed, topics that do not fit the tenants of this cluster. What
// an interrupted restore has created was admitted then.
func (r *restore) checkLimits(i *image.Image, layers kafkaconfig.Layers) error {
	bytes := map[*Topic]int64{}
	for _, v := range r.inventories {
		for at := range v.sources {
			if !v.adopts(&v.sources[at]) {
				bytes[v.topic] += v.sources[at].Bytes * int64(v.topic.Copies)
			}
		}
	}
	for _, t := range image.Tenants(i) {
		var added tenants.Usage
		for _, topic := range r.report.Topics {
			if image.Tenants(i).OfTopic(topic.Name) != t || r.tenants.Named(t.Name) != nil {
				continue
			}
			if added.Partitions += r.lackingPartitions(topic); i.TopicByID(image.TopicID(topic.ID)) != nil {
				continue
			}
			if err := controller.CheckBounds(t, topic.Name, layers, nil, topic.configs); err != nil {
				return err
			}
			added.Storage += bytes[topic]
		}
		switch has := r.Env.TenantStatus(t).Usage; {
		case t.Partitions > 0 && added.Partitions > max(0, t.Partitions-has.Partitions):
			return protocol.Errorf(protocol.PolicyViolation, "the tenant %s has %d of its %d partitions, and the "+
				"restore would add %d", t.Name, has.Partitions, t.Partitions, added.Partitions)
		case t.Storage > 0 && added.Storage > max(0, t.Storage-has.Storage):
			return protocol.Errorf(protocol.PolicyViolation, "the tenant %s uses %s of its storage of %s, and the "+
				"restore would add %s", t.Name, show.Bytes(has.Storage), show.Bytes(t.Storage), show.Bytes(added.Storage))
		}
	}
	return nil
}
