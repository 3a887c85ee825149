package request

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// MayInTenant reports whether client c is a member or an admin of a tenant, and as such may perform
// operation. A DENY that covers all topics of the tenant outweighs that.
func (e *Env) MayInTenant(c Client, operation acl.Operation, t *tenants.Tenant) bool {
	return e.Image().ACLs().TenantAllows(t, questionOf(c, operation)) && e.May(c, operation, acl.Topic(t.Prefix))
}

// AdministersUnruled reports whether client c may alter the cluster only because that has no ACL. The first
// tenant would end that, and so lock c out.
func (e *Env) AdministersUnruled(c Client) bool {
	decision := e.Access().Decide(e.Image().ACLs(), questionOf(c, acl.Alter), acl.Cluster)
	return decision.Reason == acl.OpenUnruled && !e.exemptFromACLs(c)
}

// TenantStatus returns a tenant with its usage.
func (e *Env) TenantStatus(t *tenants.Tenant) tenants.Status {
	usage := e.Tenants.Complete(t, image.CountTopics(e.Image(), t))
	return tenants.Status{Tenant: *t, Usage: usage, Mirror: image.MirrorOfTenant(e.Image(), t)}
}

// FetchAccount returns the account that is charged with the fetches of client c, or nil for a standby,
// which must not fall behind for a tenant's consumers. Anybody can choose the client id, so it counts only
// with one of the permissions on the cluster that a mirror has for cuts and for users.
func (e *Env) FetchAccount(c Client) *quota.TenantAccount {
	if c.ID == MirrorClientID && (e.May(c, acl.ClusterAction, acl.Cluster) || e.May(c, acl.Alter, acl.Cluster)) {
		return nil
	}
	return c.Tenants
}

// CheckStorage returns an error if the tenant of a topic has used up its storage. It is retriable except for
// an import, which suspends retention and so would wait in vain.
func (e *Env) CheckStorage(topic *image.Topic) error {
	t := image.Tenants(e.Image()).OfTopic(topic.Name)
	if t == nil || !e.Tenants.IsFull(t) || topic.Copy.CopiesFor(e.Image(), t) {
		return nil
	}
	code := protocol.KafkaStorageError
	if topic.Copy.Is(image.Importing) {
		code = protocol.PolicyViolation
	}
	return protocol.Errorf(code, "the tenant %s has used up its storage of %s", t.Name, show.Bytes(t.Storage))
}
