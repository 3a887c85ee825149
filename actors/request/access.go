package request

import (
	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/protocol"
)

// Access is how a broker goes by the ACLs of its cluster (KIP-11). The zero value lets everybody do
// everything.
type Access struct {
	Enforced   bool     // what no ACL allows is refused (authorizer.class.name)
	SuperUsers []string // users and groups that may do everything (super.users)
	Unruled    bool     // what no ACL is about is open to everybody (allow.everyone.if.no.acl.found)
	// TokenSecret is what delegation tokens are made with, the same on all nodes (delegation.token.secret.key).
	// Empty: there are none.
	TokenSecret string
	// DisconnectRevoked closes the connections whose password or token is no longer valid, and makes the
	// deletion of a password remove its user's delegation tokens.
	DisconnectRevoked bool
}

// Decide answers a question by the configuration and the ACLs, with the reason.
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

// Refusal returns None if a client may do something with a resource, else the code that tells it that it may
// not.
func (e *Env) Refusal(c Client, operation acl.Operation, on acl.Resource) protocol.Code {
	if e.May(c, operation, on) {
		return protocol.None
	}
	code := refusals[on.Type]
	e.Record(c, audit.Refused, operation.String(), code, on.Type.String()+":"+on.Name)
	return code
}

// refusals are the codes for missing permissions.
var refusals = map[acl.ResourceType]protocol.Code{
	acl.Cluster.Type:             protocol.ClusterAuthorizationFailed,
	acl.Topic("").Type:           protocol.TopicAuthorizationFailed,
	acl.Group("").Type:           protocol.GroupAuthorizationFailed,
	acl.TransactionalID("").Type: protocol.TransactionalIDAuthorizationFailed,
	acl.DelegationToken("").Type: protocol.DelegationTokenAuthorizationFailed,
	acl.User("").Type:            protocol.DelegationTokenAuthorizationFailed,
}

// May checks a permission without logging a refusal: for lists, and for the operations that a client may use.
func (e *Env) May(c Client, operation acl.Operation, on acl.Resource) bool {
	if e.ungoverned(c) {
		return true
	}
	// Decide never refuses what the ACLs allow, so the usual request skips its search for super users.
	access, rules, q := &e.Settings.Access, e.Image().ACLs(), questionOf(c, operation)
	return rules.Allows(q, on, access.Unruled) || access.Decide(rules, q, on).Allowed
}

// MaySome tells whether a client may do something with any resource of a type (KIP-679).
func (e *Env) MaySome(c Client, operation acl.Operation, kind acl.ResourceType) bool {
	return e.May(c, operation, acl.Probe(kind)) || e.Image().ACLs().AllowsSome(questionOf(c, operation), kind)
}

// Operations returns which of the supported operations a client may do with a resource (KIP-430), as bits
// that are numbered by operation.
func (e *Env) Operations(c Client, supported int32, on acl.Resource) int32 {
	if e.ungoverned(c) {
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

// ungoverned reports whether a client may do everything whatever the metadata says.
func (e *Env) ungoverned(c Client) bool { return !e.Settings.Access.Enforced || c.Principal == "" }

func questionOf(c Client, operation acl.Operation) acl.Question {
	return acl.Question{Principal: c.Principal, Host: c.Host, Operation: operation, Groups: c.Groups}
}
