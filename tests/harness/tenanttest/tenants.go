package tenanttest

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/admintag"
)

// All returns the tenants that a client may see, by their names.
func All(ctx context.Context, client kmsg.Requestor) (map[string]tenants.Status, error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: admintag.TenantResource}}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	all, answer := map[string]tenants.Status{}, response.Resources[0]
	for _, config := range answer.Configs {
		var status tenants.Status
		err = errors.Join(err, json.Unmarshal([]byte(*config.Value), &status))
		all[config.Name] = status
	}
	return all, errors.Join(err, ops.ErrorOf(answer.ErrorCode, answer.ErrorMessage))
}

// Set stores a tenant in place of any with its name.
func Set(ctx context.Context, client kmsg.Requestor, t tenants.Tenant) error {
	all, err := All(ctx, client)
	if t.Version = all[t.Name].Version; err != nil {
		return err
	}
	return alter(ctx, client, t.Name, kmsg.IncrementalAlterConfigOpSet, new(t.String()))
}

// Remove removes a tenant.
func Remove(ctx context.Context, client kmsg.Requestor, name string) error {
	return alter(ctx, client, name, kmsg.IncrementalAlterConfigOpDelete, nil)
}

func alter(ctx context.Context, client kmsg.Requestor, name string, op kmsg.IncrementalAlterConfigOp,
	value *string,
) error {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: admintag.TenantResource, ResourceName: name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: admintag.TenantConfig, Op: op, Value: value},
		},
	}}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return ops.ErrorOf(response.Resources[0].ErrorCode, response.Resources[0].ErrorMessage)
}
