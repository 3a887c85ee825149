package access

import (
	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/registry/rest"
	"github.com/chronik-go/chronik/actors/request"
)

// The outcomes in the audit log. Kafka has no error codes for the registry.
const (
	outcomeDenied = "REGISTRY_AUTHORIZATION_FAILED"
	outcomeFailed = "REGISTRY_CHANGE_FAILED"
)

// operations has the ACL operation that each action needs on a subject, and on the cluster if the action
// concerns the registry as a whole.
var operations = [...]struct{ subject, cluster acl.Operation }{
	rest.Describe:       {acl.Describe, acl.Describe},
	rest.Read:           {acl.Read, acl.Describe},
	rest.Write:          {acl.Write, acl.Alter},
	rest.Delete:         {acl.Delete, acl.Alter},
	rest.DescribeConfig: {acl.DescribeConfigs, acl.DescribeConfigs},
	rest.AlterConfig:    {acl.AlterConfigs, acl.AlterConfigs},
}

// caller is an authenticated client of the registry. Its principal is never empty, which would exempt it from
// ACLs.
type caller struct {
	env    *request.Env
	client request.Client
}

// May implements rest.Caller.
func (c *caller) May(action rest.Action, subject string) bool {
	if !c.env.Access().Enforced {
		return true // This saves a list of subjects one allocation for each.
	}
	operation, resource := permission(action, subject)
	return c.env.May(c.client, operation, resource)
}

// Authorize implements rest.Caller.
func (c *caller) Authorize(action rest.Action, subject string) bool {
	if c.May(action, subject) {
		return true
	}
	operation, _ := permission(action, subject)
	c.record(audit.Event{Kind: audit.Refused, Action: operation.String(), Outcome: outcomeDenied}, subject)
	return false
}

// Changed implements rest.Caller.
func (c *caller) Changed(action, subject string, err error) {
	event := audit.Event{Kind: audit.Changed, Action: action}
	if err != nil {
		event.Outcome, event.Reason = outcomeFailed, err.Error()
	}
	c.record(event, subject)
}

func permission(action rest.Action, subject string) (acl.Operation, acl.Resource) {
	if subject == "" {
		return operations[action].cluster, acl.Cluster
	}
	return operations[action].subject, acl.Subject(subject)
}

func (c *caller) record(event audit.Event, subject string) {
	resource := "SUBJECT:" + subject
	if subject == "" {
		resource = acl.Cluster.Type.String() + ":" + acl.Cluster.Name
	}
	event.Time, event.Resources = c.env.Now(), []string{resource}
	event.Principal, event.Host, event.Listener = c.client.Principal, c.client.Host, c.client.Listener
	c.env.Audit.Record(event)
}
