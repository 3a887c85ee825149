package controller

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// MaxMembers bounds the memberships of a cluster: every broker has all of them in memory.
const MaxMembers = 100_000

// AlterMembers changes which users belong to the groups that ACLs name. It can be repeated.
type AlterMembers acl.MemberChange

func alterMembers(tail *image.Image, r AlterMembers) (*metadatapb.Command, error) {
	for _, one := range slices.Concat(r.Remove, r.Add, r.AddOrphaned) {
		if err := one.Check(); err != nil {
			return nil, err
		}
	}
	current, change := tail.ACLs(), acl.MemberChange{}
	for _, one := range r.Remove {
		if current.HasMember(one) {
			current, change.Remove = current.WithoutMember(one), append(change.Remove, one)
		}
	}
	for _, one := range r.Add {
		if !current.HasMember(one) || current.IsOrphaned(one) {
			current, change.Add = current.WithMember(one), append(change.Add, one)
		}
	}
	for _, member := range r.AddOrphaned {
		if !current.HasMember(member) && !tail.Users().Has(strings.TrimPrefix(member.Principal, acl.UserPrefix)) {
			current, change.AddOrphaned = current.WithOrphanedMember(member), append(change.AddOrphaned, member)
		}
	}
	if current.MemberCount() > MaxMembers {
		return nil, refuse(protocol.PolicyViolation, "There would be more than %d memberships.", MaxMembers)
	}
	return &metadatapb.Command{Kind: &metadatapb.Command_AlterMembers{
		AlterMembers: image.MemberChangeProto(change),
	}}, nil
}

// orphansMembers reports whether the removal of a credential deletes a user that has memberships.
func orphansMembers(tail *image.Image, removed users.Key) bool {
	return len(tail.ACLs().MembershipsOf(acl.UserPrefix+removed.User)) > 0 &&
		!tail.Users().Without(removed).Has(removed.User)
}

// checkOrphanedMembers refuses to create a user again if the end of an orphaned membership would lift a DENY.
// Keeping and dropping such a membership can both allow too much, so the administrator has to choose.
func checkOrphanedMembers(rules acl.Set, user string) error {
	for _, member := range rules.MembershipsOf(acl.UserPrefix + user) {
		if !rules.IsOrphaned(member) {
			continue
		}
		group := acl.GroupPrefix + member.Group
		for rule := range rules.All() {
			if rule.Principal == group && rule.Permission == kmsg.ACLPermissionTypeDeny {
				return refuse(protocol.PolicyViolation, "A deleted user of this name has left the role %q, which a "+
					"DENY names. First keep the role with role add, or drop it with role remove.", member.Group)
			}
		}
	}
	return nil
}
