package imports

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/requests"
)

// aclsPerRequest bounds the ACLs that one request creates or deletes.
const aclsPerRequest = 1000

func describeACLs(all []rules.ACL) []string {
	texts := []string{}
	for _, one := range all {
		texts = append(texts, one.String())
	}
	slices.Sort(texts)
	return texts
}

// permissions returns all ACLs of the cluster, or kerr.SecurityDisabled if it has no authorizer.
func (c *cluster) permissions(ctx context.Context) ([]rules.ACL, error) {
	answer, err := requests.AllACLs().RequestWith(ctx, c.client)
	if err == nil {
		err = kerr.ErrorForCode(answer.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("%s, ACLs: %w", c.role, err)
	}
	return rules.ACLsOf(answer), nil
}

// createACLs adds ACLs.
func (c *cluster) createACLs(ctx context.Context, all []rules.ACL) error {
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
func (c *cluster) revoke(ctx context.Context, all []rules.ACL) error {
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

func (c *cluster) aclError(one rules.ACL, code int16, message *string) error {
	err := ops.ErrorOf(code, message)
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s, ACL %q: %w", c.role, one, err)
}
