package request

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// MayInTenant reports whether client c is a member or an admin of a tenant, and as such may perform operation.
// A DENY that covers all topics of the tenant outweighs that.
func (e *Env) MayInTenant(c Client, operation acl.Operation, t *tenants.Tenant) bool {
	return e.Image().ACLs().TenantAllows(t, questionOf(c, operation)) && e.May(c, operation, acl.Topic(t.Prefix))
}

// AdministersUnruled reports whether client c may alter the cluster only because that has no ACL. The first
// tenant would end that, and so lock c out.
func (e *Env) AdministersUnruled(c Client) bool {
	return !e.exemptFromACLs(c) &&
		e.Access().Decide(e.Image().ACLs(), questionOf(c, acl.Alter), acl.Cluster).Reason == acl.OpenUnruled
}

// TenantStatus returns a tenant with its usage.
func (e *Env) TenantStatus(t *tenants.Tenant) tenants.Status {
	return tenants.Status{Tenant: *t, Usage: e.Tenants.Complete(t, image.CountTopics(e.Image(), t))}
}

// CheckStorage returns a retriable error if the tenant of a topic has used up its storage.
func (e *Env) CheckStorage(topic *image.Topic) error {
	t := image.Tenants(e.Image()).OfTopic(topic.Name)
	if t == nil || topic.Copy.CopiesFor(t) || !e.Tenants.IsFull(t) {
		return nil
	}
	return protocol.Errorf(protocol.KafkaStorageError, "the tenant %s has used up its storage of %s", t.Name,
		show.Bytes(t.Storage))
}
