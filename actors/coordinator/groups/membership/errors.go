package membership

import "github.com/chronik-go/chronik/protocol"

// Full returns the error for joining a group of the given type that has reached its maximum size.
func Full(kind string, size int) error {
	return protocol.Errorf(protocol.GroupMaxSizeReached,
		"The %s group has reached its maximum capacity of %d members.", kind, size)
}

// Unknown returns the error for a member id that is not in the group.
func Unknown(member, group string) error {
	return protocol.Errorf(protocol.UnknownMemberID, "Member %s is not a member of group %s.", member, group)
}

// UnknownInstance returns the error for an instance id that is not in the group.
func UnknownInstance(instance string) error {
	return protocol.Errorf(protocol.UnknownMemberID, "Instance id %s is unknown.", instance)
}

// UnreleasedInstance returns the error for joining with an instance id whose owner has not left.
func UnreleasedInstance(member, instance, owner string) error {
	return protocol.Errorf(protocol.UnreleasedInstanceID,
		"Static member %s with instance id %s cannot join the group because the instance id is owned by "+
			"member %s.", member, instance, owner)
}

// FencedInstance returns the error for a static member that another member has replaced.
func FencedInstance(member, instance, owner string) error {
	return protocol.Errorf(protocol.FencedInstanceID,
		"Static member %s with instance id %s was fenced by member %s.", member, instance, owner)
}

// FencedEpoch returns the error for a member epoch that differs from the epoch known to the coordinator.
func FencedEpoch(kind string, epoch, known int32) error {
	relation := "smaller"
	if epoch > known {
		relation = "greater"
	}
	return protocol.Errorf(protocol.FencedMemberEpoch,
		"The %s group member has a %s member epoch (%d) than the one known by the group coordinator (%d). "+
			"The member must abandon all its partitions and rejoin.", kind, relation, epoch, known)
}
