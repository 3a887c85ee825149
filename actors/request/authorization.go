package request

import (
	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request/activity"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/protocol"
)

// Access is the authorization configuration of a broker (KIP-11). The zero value allows every operation.
type Access struct {
	Enforced   bool     // deny operations that no ACL allows (authorizer.class.name)
	SuperUsers []string // users and groups that may do everything (super.users)
	Unruled    bool     // resources without ACLs are open to all (allow.everyone.if.no.acl.found)
	// TokenSecret is the HMAC key of delegation tokens (delegation.token.secret.key). It must be the same on
	// all nodes. An empty secret disables delegation tokens.
	TokenSecret string
	// DisconnectRevoked closes the connections whose password or token is no longer valid, and makes the
	// deletion of a password remove its user's delegation tokens.
	DisconnectRevoked bool
	// Rescue is the name of the listener whose clients may do everything, while an operator is locked out.
	Rescue string
}

// Decide authorizes the operation q on a resource by the configuration and the ACLs in rules. The decision
// includes its reason.
func (a *Access) Decide(rules acl.Set, q acl.Question, on acl.Resource) acl.Decision {
	if !a.Enforced {
		return acl.Decision{Allowed: true, Reason: acl.NotEnforced}
	}
	for _, principal := range a.SuperUsers {
		if rules.Identifies(principal, q) {
			return acl.Decision{Allowed: true, Reason: acl.SuperUser, SuperUser: principal}
		}
	}
	return rules.Decide(q, on, a.Unruled)
}

// Anonymous is the principal of a client that has not authenticated itself.
const Anonymous = "User:ANONYMOUS"

// Refusal authorizes an operation of client c on a resource. It returns None if the operation is allowed.
// Otherwise it records the denial in the audit log and returns the authorization error for the resource type.
func (e *Env) Refusal(c Client, operation acl.Operation, on acl.Resource) protocol.Code {
	return e.RefusalInGroup(c, "", operation, on)
}

// RefusalInGroup is Refusal for a request that names a group, so that a denial can explain why that group
// does not advance.
func (e *Env) RefusalInGroup(c Client, group string, operation acl.Operation, on acl.Resource) protocol.Code {
	if e.May(c, operation, on) {
		return protocol.None
	}
	e.noteDenial(c, group, operation, on)
	code := authorizationErrors[on.Type]
	e.Record(c, audit.Refused, operation.String(), code, on.Type.String()+":"+on.Name)
	return code
}

// noteDenial records a denial if it is one that stops a consumer.
func (e *Env) noteDenial(c Client, group string, operation acl.Operation, on acl.Resource) {
	if e.Activity == nil || operation != acl.Read && operation != acl.Describe {
		return
	}
	denial := activity.Denial{
		Client: evidence.NewClient(c.ID, c.Host), Principal: c.Principal, UserGroups: c.Groups,
		Operation: operation, Group: group,
	}
	switch on {
	case acl.Topic(on.Name):
		denial.Topic = on.Name
	case acl.Group(on.Name):
		denial.Group = on.Name
	default:
		return
	}
	e.Activity.Denied(e.Now(), denial)
}

// authorizationErrors maps each resource type to its authorization error.
var authorizationErrors = map[acl.ResourceType]protocol.Code{
	acl.Cluster.Type:             protocol.ClusterAuthorizationFailed,
	acl.Topic("").Type:           protocol.TopicAuthorizationFailed,
	acl.Group("").Type:           protocol.GroupAuthorizationFailed,
	acl.TransactionalID("").Type: protocol.TransactionalIDAuthorizationFailed,
	acl.DelegationToken("").Type: protocol.DelegationTokenAuthorizationFailed,
	acl.User("").Type:            protocol.DelegationTokenAuthorizationFailed,
}

// May reports whether client c may perform operation on a resource. Unlike Refusal, it does not audit a
// denial, so it suits filtering lists and computing authorized operations.
func (e *Env) May(c Client, operation acl.Operation, on acl.Resource) bool {
	liveness.Advance() // A request asks this for each resource that it works on.
	if e.exemptFromACLs(c) {
		return true
	}
	// Decide never refuses what the ACLs allow, so the usual request skips its search for super users.
	access, rules, q := e.Access(), e.Image().ACLs(), questionOf(c, operation)
	return rules.Allows(q, on, access.Unruled) || access.Decide(rules, q, on).Allowed
}

// MayThroughCluster reports whether client c may create or delete a topic because it has that operation on
// the cluster. Like an ACL for all topics, that alone is not enough for a system topic.
func (e *Env) MayThroughCluster(c Client, operation acl.Operation, topic string) bool {
	return e.May(c, operation, acl.Cluster) &&
		(!acl.ChangesTrustedTopic(operation, acl.Topic(topic)) || e.May(c, acl.Alter, acl.Cluster))
}

// MaySome reports whether client c may perform operation on at least one resource of the given type
// (KIP-679).
func (e *Env) MaySome(c Client, operation acl.Operation, kind acl.ResourceType) bool {
	return e.May(c, operation, acl.Probe(kind)) || e.Image().ACLs().AllowsSome(questionOf(c, operation), kind)
}

// Operations returns the subset of supported that client c may perform on a resource (KIP-430). In both bit
// sets, bit n stands for the ACL operation with the code n.
func (e *Env) Operations(c Client, supported int32, on acl.Resource) int32 {
	if e.exemptFromACLs(c) {
		return supported
	}
	var allowed int32
	for operation := acl.Read; supported>>operation > 0; operation++ {
		if bit := int32(1) << operation; supported&bit != 0 && e.May(c, operation, on) {
			allowed |= bit
		}
	}
	return allowed
}

// exemptFromACLs reports whether client c is exempt from ACLs: either they are not enforced, or c is a
// broker, the embedding program, or a client of the rescue listener.
func (e *Env) exemptFromACLs(c Client) bool {
	access := e.Access()
	return !access.Enforced || c.Principal == "" || access.Rescue != "" && c.Listener == access.Rescue
}

func questionOf(c Client, operation acl.Operation) acl.Question {
	return acl.Question{Principal: c.Principal, Host: c.Host, Operation: operation, Groups: c.Groups}
}
