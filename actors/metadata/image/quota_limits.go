package image

import (
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// Quotas returns the quotas of users, client ids and IP addresses. The pointer changes whenever the quotas
// do.
func (i *Image) Quotas() *quotas.Set { return i.quotas }

// alterQuota sets the quotas of the entity that the command names. If any of them is invalid, none is
// changed.
func (i *Image) alterQuota(c *metadatapb.Quota) (Event, error) {
	entity, err := entityFrom(c.GetEntity())
	if err != nil {
		return nil, conflict("%v", err)
	}
	for _, limit := range c.GetLimits() {
		if limit.GetValue() == 0 {
			key, err := quotas.CheckKey(entity, limit.GetKey())
			if err != nil {
				return nil, conflict("%v", err)
			}
			i.quotas = i.quotas.Without(entity, key)
			continue
		}
		key, err := quotas.Check(entity, limit.GetKey(), limit.GetValue())
		if err != nil {
			return nil, conflict("%v", err)
		}
		i.quotas = i.quotas.With(entity, key, limit.GetValue())
	}
	return QuotaAltered{Entity: entity}, nil
}

// QuotaProto returns the durable form of limits of an entity; one of 0 is to be removed.
func QuotaProto(entity quotas.Entity, limits ...*metadatapb.Limit) *metadatapb.Quota {
	stored := &metadatapb.Quota{Limits: limits}
	for _, part := range entity.Parts() {
		stored.Entity = append(stored.Entity, &metadatapb.EntityPart{Type: part.Type, Name: part.Name})
	}
	return stored
}

func entityFrom(stored []*metadatapb.EntityPart) (quotas.Entity, error) {
	parts := make([]quotas.Part, len(stored))
	for n, part := range stored {
		parts[n] = quotas.Part{Type: part.GetType(), Name: part.Name}
	}
	return quotas.EntityOf(parts...)
}

func (i *Image) quotasTo() []*metadatapb.Quota {
	var stored []*metadatapb.Quota
	for entity, values := range i.quotas.All() {
		var limits []*metadatapb.Limit
		for key, value := range values.All() {
			limits = append(limits, &metadatapb.Limit{Key: key.String(), Value: value})
		}
		stored = append(stored, QuotaProto(entity, limits...))
	}
	return stored
}

func (i *Image) restoreQuotas(stored []*metadatapb.Quota) error {
	for _, one := range stored {
		before := i.quotas.Len()
		if _, err := i.alterQuota(one); err != nil || i.quotas.Len() == before {
			return corrupt("malformed or repeated quota of %v", one.GetEntity())
		}
	}
	return nil
}
