package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// describeMembers answers a DescribeACLs request with acl.MembersTag. Empty fields of the filter match all.
func describeMembers(env *request.Env, data []byte, response *kmsg.DescribeACLsResponse) error {
	var filter acl.Member
	if err := notEnforced(env, acl.DecodeRequest(data, &filter)); err != nil {
		return err
	}
	members := []acl.Member{}
	for one := range env.Image().ACLs().Members() {
		ofGroup := filter.Group == "" || filter.Group == one.Group
		if ofGroup && (filter.Principal == "" || filter.Principal == one.Principal) {
			members = append(members, one)
		}
	}
	acl.MembersTag.Set(&response.UnknownTags, members)
	return nil
}

// alterMembers answers a CreateACLs request with acl.MembersTag.
func alterMembers(env *request.Env, client request.Client, data []byte, creations int) call.Task {
	task := &memberAlteration{client: client}
	task.Env, task.Timeout, task.refused = env, env.Settings.RequestTimeout, make([]error, max(creations, 1))
	err := checkACLChange(env, client, 1)
	if err == nil && creations > 0 {
		err = protocol.Errorf(protocol.InvalidRequest, "A request changes either ACLs or members of groups.")
	}
	if err == nil {
		err = acl.DecodeRequest(data, &task.asked)
	}
	task.Items = []common.Change{{Request: controller.AlterMembers(task.asked), Err: err, Done: err != nil}}
	return task
}

// memberAlteration is the task that changes members of groups.
type memberAlteration struct {
	aclCreation
	client request.Client
	asked  acl.MemberChange
}

// Response implements call.Task.
func (a *memberAlteration) Response() kmsg.Response {
	a.record("RemoveRoleMembers", a.asked.Remove)
	a.record("AddRoleMembers", a.asked.Add)
	return a.aclCreation.Response()
}

func (a *memberAlteration) record(action string, members []acl.Member) {
	var resources []string
	for _, one := range members {
		resources = append(resources, "MEMBER:"+one.Principal+" of "+acl.GroupPrefix+one.Group)
	}
	if len(resources) > 0 {
		a.Env.Record(a.client, audit.Changed, action, protocol.CodeOf(a.Items[0].Outcome()), resources...)
	}
}
