package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
)

// explainDecision answers a DescribeACLs request with acl.ExplainTag.
func explainDecision(env *request.Env, data []byte, response *kmsg.DescribeACLsResponse) error {
	var asked acl.ExplainRequest
	if err := acl.DecodeRequest(data, &asked); err != nil {
		return err
	}
	if err := asked.Check(); err != nil {
		return err
	}
	rules, on := env.Image().ACLs(), acl.Resource{Type: asked.Type, Name: asked.Name}
	q := acl.Question{
		Principal: asked.Principal, Host: asked.Host, Operation: asked.Operation,
		Groups: acl.NewGroups(asked.Claimed...),
	}
	decision := env.Access().Decide(rules, q, on)
	if decision.Rule != nil {
		appendACL(response, *decision.Rule)
	}
	exempt := decision.Reason == acl.NotEnforced || decision.Reason == acl.SuperUser
	explanation := acl.Explanation{
		Allowed: decision.Allowed, Reason: decision.Reason, SuperUser: decision.SuperUser,
		Groups: rules.GroupsOf(q), DependsOnHost: !exempt && rules.DependsOnHost(q, on), Node: env.NodeID,
	}
	if owner := rules.OwnerOf(on); owner != nil {
		explanation.Tenant = owner.Name
	}
	acl.ExplainTag.Set(&response.UnknownTags, explanation)
	return nil
}
