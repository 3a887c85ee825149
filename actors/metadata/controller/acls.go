package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/protocol"
)

// MaxACLs bounds the ACLs of a cluster: every broker has all of them in memory.
const MaxACLs = 100_000

// CreateACLs adds ACLs, all of them or none. It accepts those that can match no client, which a restore has
// to bring back; the CreateAcls API refuses them.
type CreateACLs struct{ ACLs []acl.Binding }

// DeleteACLs removes the ACLs that any of the filters picks.
type DeleteACLs struct{ Filters []acl.Filter }

// createACLs skips ACLs that exist already.
func createACLs(tail *image.Image, r CreateACLs) (*metadatapb.Command, error) {
	current, added := tail.ACLs(), []acl.Binding(nil)
	for _, one := range r.ACLs {
		if err := one.Check(); err != nil {
			return nil, err
		}
		if !current.Has(one) {
			current, added = current.With(one), append(added, one)
		}
	}
	if current.Len() > MaxACLs {
		return nil, refuse(protocol.PolicyViolation, "There would be more than %d ACLs.", MaxACLs)
	}
	return alterACLs(added, nil), nil
}

func deleteACLs(tail *image.Image, r DeleteACLs) (*metadatapb.Command, error) {
	for _, filter := range r.Filters {
		if err := filter.Check(); err != nil {
			return nil, err
		}
	}
	var removed []acl.Binding
	left := tail.ACLs()
	for _, filter := range r.Filters {
		liveness.Advance()
		for one := range left.Matching(filter) {
			left, removed = left.Without(one), append(removed, one)
		}
	}
	return alterACLs(nil, removed), nil
}

func alterACLs(added, removed []acl.Binding) *metadatapb.Command {
	return &metadatapb.Command{Kind: &metadatapb.Command_AlterAcls{
		AlterAcls: &metadatapb.AlterAcls{Add: image.ACLProto(added), Remove: image.ACLProto(removed)},
	}}
}

func encodeDeleteACLs(r DeleteACLs) *metadatapb.DeleteAclsRequest {
	encoded := &metadatapb.DeleteAclsRequest{}
	for _, one := range r.Filters {
		encoded.Filters = append(encoded.Filters, &metadatapb.AclFilter{
			ResourceType: int32(one.Type), Name: one.Name, PatternType: int32(one.Kind),
			Principal: one.Principal, Host: one.Host,
			Operation: int32(one.Operation), Permission: int32(one.Permission),
		})
	}
	return encoded
}

func decodeDeleteACLs(encoded *metadatapb.DeleteAclsRequest) DeleteACLs {
	var r DeleteACLs
	for _, one := range encoded.GetFilters() {
		r.Filters = append(r.Filters, acl.Filter{
			Type: kmsg.ACLResourceType(one.GetResourceType()), Name: one.Name,
			Kind:      kmsg.ACLResourcePatternType(one.GetPatternType()),
			Principal: one.Principal, Host: one.Host,
			Operation: acl.Operation(one.GetOperation()), Permission: kmsg.ACLPermissionType(one.GetPermission()),
		})
	}
	return r
}
