package image

import (
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

func (i *Image) alterMembers(c *metadatapb.AlterMembers) (Event, error) {
	change := MemberChangeFrom(c)
	for _, one := range change.Remove {
		i.acls = i.acls.WithoutMember(one)
	}
	for _, one := range change.Add {
		if err := one.Check(); err != nil {
			return nil, conflict("%+v: %v", one, err)
		}
		i.acls = i.acls.WithMember(one)
	}
	for _, member := range change.AddOrphaned {
		if err := member.Check(); err != nil {
			return nil, conflict("%+v: %v", member, err)
		}
		i.acls = i.acls.WithOrphanedMember(member)
	}
	return MembersAltered(change), nil
}

// orphanMembers marks the memberships of a deleted user: see acl.Set.IsOrphaned.
func (i *Image) orphanMembers(user string) {
	for _, member := range i.acls.MembershipsOf(acl.UserPrefix + user) {
		i.acls = i.acls.WithOrphanedMember(member)
	}
}

// dropOrphanedMembers keeps a new user from inheriting the memberships of a deleted user of its name.
func (i *Image) dropOrphanedMembers(user string) {
	for _, member := range i.acls.MembershipsOf(acl.UserPrefix + user) {
		if i.acls.IsOrphaned(member) {
			i.acls = i.acls.WithoutMember(member)
		}
	}
}

func (i *Image) snapshotMembers() (stored []*metadatapb.Member) {
	for member := range i.acls.Members() {
		stored = append(stored, &metadatapb.Member{
			Group: member.Group, Principal: member.Principal, Orphaned: i.acls.IsOrphaned(member),
		})
	}
	return stored
}

func (i *Image) restoreMembers(stored []*metadatapb.Member) error {
	for n, one := range membersFrom(stored) {
		if one.Check() != nil || i.acls.HasMember(one) {
			return corrupt("malformed or repeated membership %+v", one)
		}
		if i.acls = i.acls.WithMember(one); stored[n].GetOrphaned() {
			i.acls = i.acls.WithOrphanedMember(one)
		}
	}
	return nil
}

// MemberChangeProto returns the durable form of a change of memberships.
func MemberChangeProto(change acl.MemberChange) *metadatapb.AlterMembers {
	return &metadatapb.AlterMembers{
		Add: membersTo(change.Add), Remove: membersTo(change.Remove), AddOrphaned: membersTo(change.AddOrphaned),
	}
}

// MemberChangeFrom is the inverse of MemberChangeProto.
func MemberChangeFrom(stored *metadatapb.AlterMembers) acl.MemberChange {
	return acl.MemberChange{
		Add: membersFrom(stored.GetAdd()), Remove: membersFrom(stored.GetRemove()),
		AddOrphaned: membersFrom(stored.GetAddOrphaned()),
	}
}

func membersTo(members []acl.Member) (stored []*metadatapb.Member) {
	for _, one := range members {
		stored = append(stored, &metadatapb.Member{Group: one.Group, Principal: one.Principal})
	}
	return stored
}

func membersFrom(stored []*metadatapb.Member) (members []acl.Member) {
	for _, one := range stored {
		members = append(members, acl.Member{Group: one.GetGroup(), Principal: one.GetPrincipal()})
	}
	return members
}
