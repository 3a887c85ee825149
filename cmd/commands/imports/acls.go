package imports

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/adminclient/ops"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// aclsPerRequest bounds the ACLs that one request creates or deletes.
const aclsPerRequest = 1000

// permission is one ACL.
type permission struct {
	Kind      kmsg.ACLResourceType
	Name      string
	Pattern   kmsg.ACLResourcePatternType
	Principal string
	Host      string
	Operation kmsg.ACLOperation
	Effect    kmsg.ACLPermissionType
}

// fields returns the elements of the JSON array that stands for an ACL. Enums are the protocol's numbers,
// because kmsg cannot read back the name of a value that it does not know.
func (p *permission) fields() []any {
	return []any{
		(*int8)(&p.Kind), &p.Name, (*int8)(&p.Pattern), &p.Principal, &p.Host,
		(*int8)(&p.Operation), (*int8)(&p.Effect),
	}
}

// MarshalJSON implements json.Marshaler.
func (p permission) MarshalJSON() ([]byte, error) { return json.Marshal(p.fields()) }

// UnmarshalJSON implements json.Unmarshaler.
func (p *permission) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, new(p.fields())) }

func (p permission) String() string {
	return fmt.Sprintf("%s %s from %s %s on %s %s %s",
		p.Effect, p.Principal, p.Host, p.Operation, p.Pattern, p.Kind, p.Name)
}

func describeACLs(all []permission) []string {
	texts := []string{}
	for _, one := range all {
		texts = append(texts, one.String())
	}
	slices.Sort(texts)
	return texts
}

// permissions returns all ACLs of the cluster, or kerr.SecurityDisabled if it has no authorizer.
func (c *cluster) permissions(ctx context.Context) ([]permission, error) {
	req := kmsg.NewPtrDescribeACLsRequest()
	req.ResourceType, req.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	req.Operation, req.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	answer, err := req.RequestWith(ctx, c.client)
	if err == nil {
		err = kerr.ErrorForCode(answer.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("%s, ACLs: %w", c.role, err)
	}
	var all []permission
	for _, resource := range answer.Resources {
		for _, one := range resource.ACLs {
			all = append(all, permission{resource.ResourceType, resource.ResourceName, resource.ResourcePatternType,
				one.Principal, one.Host, one.Operation, one.PermissionType})
		}
	}
	return all, nil
}

func (p permission) allows() bool { return p.Effect == kmsg.ACLPermissionTypeAllow }
func (p permission) denies() bool { return !p.allows() }

// check returns why Chronik refuses to create the ACL.
func (p permission) check() error {
	return acl.Binding{
		Pattern: acl.Pattern{Resource: acl.Resource{Type: p.Kind, Name: p.Name}, Kind: p.Pattern},
		Entry:   acl.Entry{Principal: p.Principal, Host: p.Host, Operation: p.Operation, Permission: p.Effect},
	}.CheckUsable()
}

func (p permission) namesGroup() bool { return strings.HasPrefix(p.Principal, acl.GroupPrefix) }

func (p permission) isWildcard() bool {
	return p.Name == "*" && p.Pattern == kmsg.ACLResourcePatternTypeLiteral
}

// concerns reports whether the ACL applies to the resource of its type with this name.
func (p permission) concerns(name string) bool {
	return p.isWildcard() || p.Name == name ||
		p.Pattern == kmsg.ACLResourcePatternTypePrefixed && strings.HasPrefix(name, p.Name)
}

// overlaps reports whether two ACLs can apply to the same resource.
func (p permission) overlaps(other permission) bool {
	return p.Kind == other.Kind && (p.concerns(other.Name) || other.concerns(p.Name))
}

// missing returns the ACLs that another cluster has and this one does not.
func missing(there, here []permission) []permission {
	known := make(map[permission]bool, len(here))
	for _, one := range here {
		known[one] = true
	}
	return slices.DeleteFunc(slices.Clone(there), func(one permission) bool { return known[one] })
}

// createACLs adds ACLs.
func (c *cluster) createACLs(ctx context.Context, all []permission) error {
	req := kmsg.NewPtrCreateACLsRequest()
	for _, one := range all {
		wanted := kmsg.NewCreateACLsRequestCreation()
		wanted.ResourceType, wanted.ResourceName, wanted.ResourcePatternType = one.Kind, one.Name, one.Pattern
		wanted.Principal, wanted.Host = one.Principal, one.Host
		wanted.Operation, wanted.PermissionType = one.Operation, one.Effect
		req.Creations = append(req.Creations, wanted)
	}
	answer, err := req.RequestWith(ctx, c.client)
	if err != nil {
		return fmt.Errorf("%s, ACLs: %w", c.role, err)
	}
	for i, one := range answer.Results[:min(len(answer.Results), len(all))] {
		err = errors.Join(err, c.aclError(all[i], one.ErrorCode, one.ErrorMessage))
	}
	return err
}

// revoke deletes exactly the given ACLs.
func (c *cluster) revoke(ctx context.Context, all []permission) error {
	req := kmsg.NewPtrDeleteACLsRequest()
	for _, one := range all {
		exact := kmsg.NewDeleteACLsRequestFilter()
		exact.ResourceType, exact.ResourceName, exact.ResourcePatternType = one.Kind, &one.Name, one.Pattern
		exact.Principal, exact.Host = &one.Principal, &one.Host
		exact.Operation, exact.PermissionType = one.Operation, one.Effect
		req.Filters = append(req.Filters, exact)
	}
	answer, err := req.RequestWith(ctx, c.client)
	if err != nil {
		return fmt.Errorf("%s, ACLs: %w", c.role, err)
	}
	for i, one := range answer.Results[:min(len(answer.Results), len(all))] {
		err = errors.Join(err, c.aclError(all[i], one.ErrorCode, one.ErrorMessage))
		for _, match := range one.MatchingACLs {
			err = errors.Join(err, c.aclError(all[i], match.ErrorCode, match.ErrorMessage))
		}
	}
	return err
}

func (c *cluster) aclError(one permission, code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	if err == nil {
		return nil
	}
	if message != nil {
		err = ops.Refused(err, *message)
	}
	return fmt.Errorf("%s, ACL %q: %w", c.role, one, err)
}
