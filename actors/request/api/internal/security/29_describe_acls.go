package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeACLs, versions 1-3 (KIP-140)
//
//	1    prefixes (KIP-290)
//	2    flexible
//	3    resources of type USER (KIP-373); earlier versions list them only if the filter names that type
//
// It returns ACLs, not permissions: implied ones are not listed. With an acl.Tag it lists members of groups,
// explains a decision or previews a change instead.
func DescribeACLs(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	body := r.Body.(*kmsg.DescribeACLsRequest)
	response := kmsg.NewPtrDescribeACLsResponse()
	var err error
	if data, found := acl.ExplainTag.Find(&body.UnknownTags); found {
		err = explainDecision(env, data, response)
	} else if data, found := acl.MembersTag.Find(&body.UnknownTags); found {
		err = describeMembers(env, data, response)
	} else if data, found := acl.PreviewTag.Find(&body.UnknownTags); found {
		err = previewChange(env, client, data, response)
	} else {
		err = listACLs(env, body, response)
	}
	response.ErrorCode, response.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
	return response
}

func listACLs(env *request.Env, body *kmsg.DescribeACLsRequest, response *kmsg.DescribeACLsResponse) error {
	filter := acl.Filter{
		Type: body.ResourceType, Name: body.ResourceName, Kind: body.ResourcePatternType,
		Principal: body.Principal, Host: body.Host, Operation: body.Operation, Permission: body.PermissionType,
	}
	if err := notEnforced(env, filter.Check()); err != nil {
		return err
	}
	for binding := range env.Image().ACLs().Matching(filter) {
		if canDecode(body.Version, filter, binding) {
			appendACL(response, binding)
		}
	}
	return nil
}

// appendACL adds an ACL to a response. ACLs of the same pattern have to follow each other.
func appendACL(response *kmsg.DescribeACLsResponse, one acl.Binding) {
	all, last := response.Resources, len(response.Resources)-1
	if last < 0 || all[last].ResourceType != one.Type || all[last].ResourceName != one.Name ||
		all[last].ResourcePatternType != one.Kind {
		resource := kmsg.NewDescribeACLsResponseResource()
		resource.ResourceType, resource.ResourceName, resource.ResourcePatternType = one.Type, one.Name, one.Kind
		response.Resources, last = append(all, resource), last+1
	}
	answer := kmsg.NewDescribeACLsResponseResourceACL()
	answer.Principal, answer.Host = one.Principal, one.Host
	answer.Operation, answer.PermissionType = one.Operation, one.Permission
	response.Resources[last].ACLs = append(response.Resources[last].ACLs, answer)
}

// notEnforced returns SECURITY_DISABLED if the broker does not enforce ACLs, and err otherwise. Such a broker
// rejects requests about ACLs, because an ACL that protects nothing is worse than none.
func notEnforced(env *request.Env, err error) error {
	if !env.Access().Enforced {
		return protocol.Errorf(protocol.SecurityDisabled,
			"No Authorizer is configured on the broker: access.acls is false.")
	}
	return err
}
