package chaos

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Most clients ask for a session of 45 seconds, in which a run would fit only one kill. So the command ends
// the sessions of an instance itself, by leaving its groups in its name. For the coordinator and the other
// members that is the same as a session that has expired. A shorter session timeout in the join request would
// expel a healthy client whose heartbeats are further apart.

// member is a session of an instance in a group.
type member struct {
	protocol  kmsg.Key // is the API of its heartbeats
	group, id string
}

// sessionTime is how long the command tries to end a session. After that it has expired anyway.
const sessionTime = 45 * time.Second

func (i *instance) addMember(protocol kmsg.Key, group, id string) {
	if i.run.groups.Store(group, true); id != "" {
		i.members.Store(member{protocol, group, id}, true)
	}
}

// takeMembers returns the sessions that the instance has shown since the last call.
func (i *instance) takeMembers() (members []member) {
	for key := range i.members.Range {
		i.members.Delete(key)
		members = append(members, key.(member))
	}
	return members
}

// endSessions reports whether one of the members was still in its group.
func (i *instance) endSessions(members []member) (ended bool) {
	for _, m := range members {
		i.run.await(sessionTime, func() bool {
			err := i.run.leave(m)
			ended = ended || err == nil
			return err == nil || err == kerr.UnknownMemberID || err == kerr.GroupIDNotFound
		})
	}
	return ended
}

// leave sends the request to the coordinator, which may be frozen or dead.
func (r *run) leave(m member) error {
	ctx, cancel := context.WithTimeout(r.ctx, time.Second)
	defer cancel()
	found := kadm.NewClient(r.client).FindGroupCoordinators(ctx, m.group)[m.group]
	if found.Err != nil {
		return found.Err
	}
	response, err := r.client.Broker(int(found.NodeID)).Request(ctx, m.leaveRequest())
	switch response := response.(type) {
	case *kmsg.LeaveGroupResponse:
		if err = kerr.ErrorForCode(response.ErrorCode); err == nil && len(response.Members) > 0 {
			err = kerr.ErrorForCode(response.Members[0].ErrorCode)
		}
	case *kmsg.ConsumerGroupHeartbeatResponse:
		err = kerr.ErrorForCode(response.ErrorCode)
	case *kmsg.ShareGroupHeartbeatResponse:
		err = kerr.ErrorForCode(response.ErrorCode)
	case *kmsg.StreamsGroupHeartbeatResponse:
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	return err
}

func (m member) leaveRequest() kmsg.Request {
	const leaveEpoch = -1
	switch m.protocol {
	case kmsg.ConsumerGroupHeartbeat:
		request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		request.Group, request.MemberID, request.MemberEpoch = m.group, m.id, leaveEpoch
		return request
	case kmsg.ShareGroupHeartbeat:
		request := kmsg.NewPtrShareGroupHeartbeatRequest()
		request.GroupID, request.MemberID, request.MemberEpoch = m.group, m.id, leaveEpoch
		return request
	case kmsg.StreamsGroupHeartbeat:
		request := kmsg.NewPtrStreamsGroupHeartbeatRequest()
		request.Group, request.MemberID, request.MemberEpoch = m.group, m.id, leaveEpoch
		return request
	}
	return &kmsg.LeaveGroupRequest{Group: m.group, Members: []kmsg.LeaveGroupRequestMember{{MemberID: m.id}}}
}
