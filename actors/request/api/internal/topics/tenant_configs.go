package topics

import (
	"encoding/json"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// tenants describes one tenant, or with an empty name all that the client may see. Only a client that may
// see all tenants learns that a name does not exist.
func (d configDescriber) tenants(name string) (entries []describedEntry, err error) {
	seesAll := d.env.May(d.client, acl.Describe, acl.Cluster)
	for _, t := range image.Tenants(d.image) {
		if (name == "" || name == t.Name) && (seesAll || d.env.MayInTenant(d.client, acl.Describe, t)) {
			text, _ := json.Marshal(d.env.TenantStatus(t)) // It has only plain values.
			definition := &kafkaconfig.Definition{Name: t.Name, Type: kafkaconfig.String}
			entries = append(entries, describedEntry{kafkaconfig.Entry{
				Definition: definition, Value: string(text), Source: kafkaconfig.SourceDefaultBroker,
			}, true})
		}
	}
	switch {
	case name == "" || entries != nil:
		return entries, nil
	case seesAll:
		return nil, errNoTenant(name)
	}
	return nil, &protocol.Error{Code: d.env.Refusal(d.client, acl.Describe, acl.Cluster)}
}

func errNoTenant(name string) error {
	return protocol.Errorf(protocol.ResourceNotFound, "There is no tenant %.100s.", name)
}

// planTenant plans the change of a tenant. That takes ALTER on the cluster, since a tenant grants access as
// ACLs do. The admins of a tenant may change its members.
func planTenant(env *request.Env, client request.Client, a *alteration, validateOnly bool) common.Change {
	before := image.Tenants(env.Image()).Named(a.name)
	next, err := a.tenant()
	if next == nil || !changesOnlyMembers(before, *next) || !env.MayInTenant(client, acl.Alter, before) {
		if code := env.Refusal(client, acl.Alter, acl.Cluster); code != protocol.None {
			return common.RejectedChange("", code, "Authorization failed.")
		}
	}
	r := controller.RemoveTenant(a.name)
	switch {
	case err != nil:
	case next == nil && before == nil:
		err = errNoTenant(a.name)
	case next == nil:
	case !env.Image().Reads(image.TenantFormat): // An older controller would take it for a broker config.
		err = protocol.Errorf(protocol.UnsupportedVersion, "Tenants are possible as soon as all brokers of the "+
			"cluster have joined and run this version or a newer one.")
	case before != nil && image.MirrorOfTenant(env.Image(), before) != "" &&
		!env.May(client, acl.Alter, acl.Cluster): // A changed tenant would no longer follow its source.
		err = protocol.Errorf(protocol.PolicyViolation, "A mirror copies the tenant %s, so change it at the "+
			"source.", a.name)
	case !env.Access().Enforced && next.HasPrincipalsBeyond(before):
		err = protocol.Errorf(protocol.SecurityDisabled, "A tenant cannot get members or admins while "+
			"access.acls is off, because every client may do everything. Its limits work without them.")
	case env.AdministersUnruled(client):
		err = protocol.Errorf(protocol.PolicyViolation, "With a tenant, access.open_unruled no longer opens the "+
			"cluster to everybody, so you would be locked out. First name an administrator with acl allow.")
	default:
		r = controller.SetTenant(*next)
	}
	r.ValidateOnly = validateOnly
	return common.Change{Request: r, Err: err, Done: err != nil}
}

// tenant returns the tenant that an alteration sets, or nil if it deletes one.
func (a *alteration) tenant() (*tenants.Tenant, error) {
	if len(a.changes) == 1 && a.changes[0].Name == admintag.TenantConfig {
		switch change := a.changes[0]; change.Operation {
		case controller.Delete:
			return nil, nil
		case controller.Set:
			if t, err := tenants.Parse(change.Value); err != nil || t.Name == a.name {
				return &t, err
			}
		}
	}
	return nil, protocol.Errorf(protocol.InvalidRequest, "A change of a tenant sets or deletes its config %s, "+
		"which has the tenant of the same name.", admintag.TenantConfig)
}

// changesOnlyMembers also compares the versions, so the controller refuses next if before is outdated.
func changesOnlyMembers(before *tenants.Tenant, next tenants.Tenant) bool {
	if before == nil {
		return false
	}
	next.Members = before.Members
	return next.String() == before.String()
}

// authorizeNamed authorizes the resources that a config of a topic or a group names, if either belongs to a
// tenant. The broker writes dead letters and keeps the state of queues by its own authority, so such a config
// would otherwise let a client reach beyond its tenant.
func authorizeNamed(env *request.Env, client request.Client, of acl.Resource, config, value string) error {
	operation, resource := acl.Read, acl.Group
	switch {
	case config == kafkaconfig.ShareDeadLetters && of.Type == kmsg.ACLResourceTypeGroup:
		operation, resource = acl.Write, acl.Topic
	case config != kafkaconfig.QueueGroups:
		return nil
	}
	rules := env.Image().ACLs()
	for _, name := range kafkaconfig.Elements(value) {
		if rules.OwnerOf(of) == rules.OwnerOf(resource(name)) {
			continue
		}
		if code := env.Refusal(client, operation, resource(name)); code != protocol.None {
			return protocol.Errorf(code, "The config %s names %s, which takes %s on it.", config, name, operation)
		}
	}
	return nil
}
