package image

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// ACLs returns the ACLs and the members of groups. The configuration decides whether they are enforced.
func (i *Image) ACLs() acl.Set { return i.acls }

func (i *Image) alterACLs(c *metadatapb.AlterAcls) (Event, error) {
	altered := ACLsAltered{Added: ACLs(c.GetAdd()), Removed: ACLs(c.GetRemove())}
	for _, one := range altered.Removed {
		i.acls = i.acls.Without(one)
	}
	for _, one := range altered.Added {
		if err := one.Check(); err != nil {
			return nil, conflict("%+v: %v", one, err)
		}
		i.acls = i.acls.With(one)
	}
	return altered, nil
}

// ACLProto returns the durable form of ACLs.
func ACLProto(acls []acl.Binding) []*metadatapb.Acl {
	var stored []*metadatapb.Acl
	for _, one := range acls {
		stored = append(stored, &metadatapb.Acl{
			ResourceType: int32(one.Type), Name: one.Name, PatternType: int32(one.Kind),
			Principal: one.Principal, Host: one.Host,
			Operation: int32(one.Operation), Permission: int32(one.Permission),
		})
	}
	return stored
}

// ACLs is the inverse of ACLProto.
func ACLs(stored []*metadatapb.Acl) []acl.Binding {
	var acls []acl.Binding
	for _, one := range stored {
		acls = append(acls, acl.Binding{
			Pattern: acl.Pattern{
				Resource: acl.Resource{Type: kmsg.ACLResourceType(one.GetResourceType()), Name: one.GetName()},
				Kind:     kmsg.ACLResourcePatternType(one.GetPatternType()),
			},
			Entry: acl.Entry{
				Principal: one.GetPrincipal(), Host: one.GetHost(),
				Operation: acl.Operation(one.GetOperation()), Permission: kmsg.ACLPermissionType(one.GetPermission()),
			},
		})
	}
	return acls
}
