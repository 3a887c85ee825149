package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/protocol"
)

// DeleteACLs, versions 1-3 (KIP-140)
//
//	1    prefixes (KIP-290)
//	2    flexible
//	3    resources of type USER (KIP-373); earlier versions delete them too, but see canDecode
//
// All valid filters are applied together. Each is answered with all ACLs that it matches, even if another one
// matches them too.
func DeleteACLs(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.DeleteACLsRequest)
	count := len(body.Filters)
	task := &aclDeletion{filters: make([]acl.Filter, count), refused: make([]error, count)}
	task.Env, task.Timeout, task.version = env, env.Settings.RequestTimeout, body.Version
	denied := checkACLChange(env, client, count)
	var valid []acl.Filter
	for i, f := range body.Filters {
		task.filters[i] = acl.Filter{
			Type: f.ResourceType, Name: f.ResourceName, Kind: f.ResourcePatternType,
			Principal: f.Principal, Host: f.Host, Operation: f.Operation, Permission: f.PermissionType,
		}
		if task.refused[i] = denied; denied == nil {
			task.refused[i] = task.filters[i].Check()
		}
		if task.refused[i] == nil {
			valid = append(valid, task.filters[i])
		}
	}
	task.Items = []common.Change{{Request: controller.DeleteACLs{Filters: valid}, Done: len(valid) == 0}}
	return task
}

// aclDeletion is the task of a DeleteACLs request. Its one item has all valid filters.
type aclDeletion struct {
	common.ChangeTask
	version int16
	filters []acl.Filter
	refused []error // by filter
}

// Response implements call.Task.
func (a *aclDeletion) Response() kmsg.Response {
	response := kmsg.NewPtrDeleteACLsResponse()
	var removed acl.Set
	if altered, is := a.Items[0].Event.(image.ACLsAltered); is {
		for _, one := range altered.Removed {
			removed = removed.With(one)
		}
	}
	for i, err := range a.refused {
		if err == nil {
			err = a.Items[0].Outcome()
		}
		one := kmsg.NewDeleteACLsResponseResult()
		one.ErrorCode, one.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
		if err == nil {
			one.MatchingACLs = a.matching(removed, a.filters[i])
		}
		response.Results = append(response.Results, one)
	}
	return response
}

// matching returns the ACLs that a filter picks, as far as the client can decode them.
func (a *aclDeletion) matching(removed acl.Set, filter acl.Filter,
) []kmsg.DeleteACLsResponseResultMatchingACL {
	liveness.Advance()
	var found []kmsg.DeleteACLsResponseResultMatchingACL
	for one := range removed.Matching(filter) {
		if !canDecode(a.version, filter, one) {
			continue
		}
		answer := kmsg.NewDeleteACLsResponseResultMatchingACL()
		answer.ResourceType, answer.ResourceName, answer.ResourcePatternType = one.Type, one.Name, one.Kind
		answer.Principal, answer.Host = one.Principal, one.Host
		answer.Operation, answer.PermissionType = one.Operation, one.Permission
		found = append(found, answer)
	}
	return found
}
