package admintag

import "github.com/twmb/franz-go/pkg/kmsg"

// TenantResource is the type of config resource by which the Kafka API has tenants. Kafka refuses it.
//
// DescribeConfigs takes the name of a tenant, or "" for all that the client may see. It answers with one
// config for each tenant: its name, with a tenants.Status as JSON. IncrementalAlterConfigs takes the name of
// a tenant and the config TenantConfig, which is set to a tenants.Tenant as JSON, or deleted.
const TenantResource kmsg.ConfigResourceType = 100

// TenantConfig is the one config of a TenantResource that can be changed.
const TenantConfig = "tenant"
