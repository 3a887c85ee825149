package controller

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// MaxQuotas bounds the entities that have limits: every broker has all of them in memory.
const MaxQuotas = 100_000

// AlterQuota sets and removes limits of one entity (KIP-546), all of them or none.
type AlterQuota struct {
	Parts        []quotas.Part // of the entity
	Limits       []Limit
	ValidateOnly bool
}

// Limit sets or removes one quota value. Removing a value that is not set changes nothing.
type Limit struct {
	Key    string
	Value  float64
	Remove bool
}

func alterQuota(tail *image.Image, r AlterQuota) (*metadatapb.Command, error) {
	entity, err := quotas.EntityOf(r.Parts...)
	if err != nil {
		return nil, err
	}
	var limits []*metadatapb.Limit
	seen := make(map[string]bool, len(r.Limits))
	for _, one := range r.Limits {
		if seen[one.Key] {
			return nil, refuse(protocol.InvalidRequest, "Duplicate quota key %s not updating quota for this entity %s",
				one.Key, entity)
		}
		seen[one.Key] = true
		changes, err := changesLimit(tail.Quotas(), entity, one)
		if err != nil {
			return nil, err
		}
		if one.Remove {
			one.Value = 0
		}
		if changes {
			limits = append(limits, &metadatapb.Limit{Key: one.Key, Value: one.Value})
		}
	}
	if len(limits) > 0 && tail.Quotas().Len() >= MaxQuotas && tail.Quotas().Of(entity) == (quotas.Values{}) {
		return nil, refuse(protocol.PolicyViolation, "There would be quotas of more than %d entities.", MaxQuotas)
	}
	return &metadatapb.Command{Kind: &metadatapb.Command_AlterQuota{
		AlterQuota: image.QuotaProto(entity, limits...),
	}}, nil
}

// changesLimit reports whether l would change the quota of entity. It returns an error if l is invalid.
func changesLimit(current *quotas.Set, entity quotas.Entity, l Limit) (bool, error) {
	if l.Remove {
		key, err := quotas.CheckKey(entity, l.Key)
		_, set := current.Of(entity).Of(key)
		return set, err
	}
	key, err := quotas.Check(entity, l.Key, l.Value)
	value, _ := current.Of(entity).Of(key)
	return value != l.Value, err
}

func encodeAlterQuota(r AlterQuota) *metadatapb.AlterQuotaRequest {
	encoded := &metadatapb.AlterQuotaRequest{ValidateOnly: r.ValidateOnly}
	for _, part := range r.Parts {
		encoded.Entity = append(encoded.Entity, &metadatapb.EntityPart{Type: part.Type, Name: part.Name})
	}
	for _, one := range r.Limits {
		encoded.Limits = append(encoded.Limits, &metadatapb.LimitChange{
			Key: one.Key, Value: one.Value, Remove: one.Remove,
		})
	}
	return encoded
}

func decodeAlterQuota(encoded *metadatapb.AlterQuotaRequest) AlterQuota {
	r := AlterQuota{ValidateOnly: encoded.GetValidateOnly()}
	for _, part := range encoded.GetEntity() {
		r.Parts = append(r.Parts, quotas.Part{Type: part.GetType(), Name: part.Name})
	}
	for _, one := range encoded.GetLimits() {
		r.Limits = append(r.Limits, Limit{Key: one.GetKey(), Value: one.GetValue(), Remove: one.GetRemove()})
	}
	return r
}
