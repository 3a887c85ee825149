package membership

import "github.com/chronik-go/chronik/protocol"

// Full refuses a member of a group of a type that has as many as it may have.
func Full(kind string, size int) error {
	return protocol.Errorf(protocol.GroupMaxSizeReached,
		"The %s group has reached its maximum capacity of %d members.", kind, size)
}

// Unknown refuses a member that the group does not have.
func Unknown(member, group string) error {
	return protocol.Errorf(protocol.UnknownMemberID, "Member %s is not a member of group %s.", member, group)
}

// UnknownInstance refuses a static member that the group does not have.
func UnknownInstance(instance string) error {
	return protocol.Errorf(protocol.UnknownMemberID, "Instance id %s is unknown.", instance)
}

// UnreleasedInstance refuses a static member that joins in the place of one that has not left.
func UnreleasedInstance(member, instance, owner string) error {
	return protocol.Errorf(protocol.UnreleasedInstanceID,
		"Static member %s with instance id %s cannot join the group because the instance id is owned by "+
			"member %s.", member, instance, owner)
}

// FencedInstance refuses a static member whose place another one has taken.
func FencedInstance(member, instance, owner string) error {
	return protocol.Errorf(protocol.FencedInstanceID,
		"Static member %s with instance id %s was fenced by member %s.", member, instance, owner)
}

// FencedEpoch refuses a member of a group of a type that is not in the epoch in which the group has it.
func FencedEpoch(kind string, epoch, known int32) error {
	relation := "smaller"
	if epoch > known {
		relation = "greater"
	}
	return protocol.Errorf(protocol.FencedMemberEpoch,
		"The %s group member has a %s member epoch (%d) than the one known by the group coordinator (%d). "+
			"The member must abandon all its partitions and rejoin.", kind, relation, epoch, known)
}
