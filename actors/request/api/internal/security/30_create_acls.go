package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// CreateACLs, versions 1-3 (KIP-140)
//
//	1    prefixes (KIP-290)
//	2    flexible
//	3    resources of type USER (KIP-373)
//
// Each ACL is validated on its own, and the valid ones are created together. With acl.MembersTag it changes
// members of groups instead.
func CreateACLs(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.CreateACLsRequest)
	if data, found := acl.MembersTag.Find(&body.UnknownTags); found {
		return alterMembers(env, client, data, len(body.Creations))
	}
	task := &aclCreation{refused: make([]error, len(body.Creations))}
	task.Env, task.Timeout = env, env.Settings.RequestTimeout
	denied := checkACLChange(env, client, len(body.Creations))
	var valid []acl.Binding
	for i := range body.Creations {
		one := newACL(&body.Creations[i])
		if task.refused[i] = denied; denied == nil {
			task.refused[i] = one.CheckUsable()
		}
		if task.refused[i] == nil {
			valid = append(valid, one)
		}
	}
	task.Items = []common.Change{{Request: controller.CreateACLs{ACLs: valid}, Done: len(valid) == 0}}
	return task
}

func newACL(c *kmsg.CreateACLsRequestCreation) acl.Binding {
	return acl.Binding{
		Pattern: acl.Pattern{
			Resource: acl.Resource{Type: c.ResourceType, Name: c.ResourceName}, Kind: c.ResourcePatternType,
		},
		Entry: acl.Entry{
			Principal: c.Principal, Host: c.Host, Operation: c.Operation, Permission: c.PermissionType,
		},
	}
}

// checkACLChange returns an error if the client may not change ACLs, if ACLs are not enforced, or if the
// request has too many items.
func checkACLChange(env *request.Env, client request.Client, items int) error {
	if code := env.Refusal(client, acl.Alter, acl.Cluster); code != protocol.None {
		return protocol.Errorf(code, "Cluster authorization failed.")
	}
	if items > common.MaxChanges {
		return notEnforced(env, common.ErrTooManyChanges)
	}
	return notEnforced(env, nil)
}

// aclCreation is the task of a CreateACLs request. Its one item has all ACLs that are valid.
type aclCreation struct {
	common.ChangeTask
	refused []error // by ACL of the request
}

// Response implements call.Task.
func (a *aclCreation) Response() kmsg.Response {
	response := kmsg.NewPtrCreateACLsResponse()
	for _, err := range a.refused {
		if err == nil {
			err = a.Items[0].Outcome()
		}
		one := kmsg.NewCreateACLsResponseResult()
		one.ErrorCode, one.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
		response.Results = append(response.Results, one)
	}
	return response
}
