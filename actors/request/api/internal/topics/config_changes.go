package topics

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// alteration is one resource of AlterConfigs or IncrementalAlterConfigs.
type alteration struct {
	kind    kmsg.ConfigResourceType
	name    string
	changes []controller.Change
	nulls   []string // configs that are set to null
}

// resourceKey identifies a config resource.
type resourceKey struct {
	kind kmsg.ConfigResourceType
	name string
}

// planAlterations turns resources into the items of a task, in their order. With replace, configs that are
// not mentioned are reset.
func planAlterations(env *request.Env, client request.Client, all []alteration, replace, validateOnly bool,
) []common.Change {
	keys := make([]resourceKey, len(all))
	for i := range all {
		keys[i] = resourceKey{all[i].kind, all[i].name}
	}
	duplicates := repeated(keys)
	items := make([]common.Change, len(all))
	for i := range all {
		refused := protocol.None
		if all[i].kind != admintag.TenantResource { // planTenant authorizes by what changes.
			refused = env.Refusal(client, acl.AlterConfigs, aclResourceOf(all[i].kind, all[i].name))
		}
		switch {
		case refused != protocol.None:
			items[i] = common.RejectedChange("", refused, "Authorization failed.")
		case len(all) > common.MaxChanges:
			items[i] = common.Change{Err: common.ErrTooManyChanges, Done: true}
		case duplicates[keys[i]]:
			items[i] = common.RejectedChange("", protocol.InvalidRequest, "Each resource must appear at most once.")
		default:
			items[i] = planAlteration(env, client, &all[i], replace, validateOnly)
		}
	}
	return items
}

func planAlteration(env *request.Env, client request.Client, a *alteration, replace, validateOnly bool,
) common.Change {
	if problem := a.malformed(); problem != "" {
		return common.RejectedChange("", protocol.InvalidRequest, problem)
	}
	if a.kind == admintag.TenantResource {
		return planTenant(env, client, a, validateOnly)
	}
	for _, one := range a.changes {
		if one.Operation == controller.Delete || one.Operation == controller.Subtract {
			continue
		}
		if err := authorizeNamed(env, client, aclResourceOf(a.kind, a.name), one.Name, one.Value); err != nil {
			return common.Change{Err: err, Done: true}
		}
	}
	if err := a.restrictCopy(env, client); err != nil { // It relies on each config being named once.
		return common.Change{Err: err, Done: true}
	}
	r := controller.AlterConfig{Changes: a.changes, Replace: replace, ValidateOnly: validateOnly}
	switch a.kind {
	case kmsg.ConfigResourceTypeTopic:
		if a.name == "" {
			return common.RejectedChange("", protocol.InvalidRequest, "Default topic resources are not allowed.")
		}
		r.Topic = a.name
	case kmsg.ConfigResourceTypeGroupConfig:
		if a.name == "" {
			return common.RejectedChange("", protocol.InvalidRequest, "Default group resources are not allowed.")
		}
		r.Group = a.name
	case kmsg.ConfigResourceTypeClientMetrics:
		if a.name == "" {
			return common.RejectedChange("", protocol.InvalidRequest,
				"Default client metrics resources are not allowed.")
		}
		r.ClientMetrics = a.name
	case kmsg.ConfigResourceTypeBroker:
		broker, allBrokers, err := kafkaconfig.ParseBroker(a.name)
		if err == nil && !allBrokers && broker != env.NodeID {
			err = protocol.Errorf(protocol.InvalidRequest, "Unexpected broker id, expected %d, but received %s",
				env.NodeID, a.name)
		}
		if err == nil {
			err = a.checkLogDirs(env)
		}
		if err != nil {
			return common.Change{Err: err, Done: true}
		}
		r.Broker, r.AllBrokers = broker, allBrokers
	case kmsg.ConfigResourceTypeBrokerLogger:
		if !replace { // Kafka changes loggers only through IncrementalAlterConfigs.
			return common.Change{Err: alterLoggers(env, a, validateOnly), Done: true}
		}
		fallthrough
	default:
		return common.RejectedChange("", protocol.InvalidRequest, protocol.Errorf(protocol.InvalidRequest,
			"Unknown resource type %d", int8(a.kind)).Message)
	}
	return common.Change{Request: r}
}

// checkLogDirs refuses to cordon or drain a directory that this broker does not have.
func (a *alteration) checkLogDirs(env *request.Env) error {
	has := kafkaconfig.SplitLogDirs(env.Settings.Static[kafkaconfig.LogDirs])
	for _, change := range a.changes {
		if change.Operation == controller.Set || change.Operation == controller.Append {
			if err := kafkaconfig.CheckLogDirs(change.Name, change.Value, has); err != nil {
				return err
			}
		}
	}
	return nil
}

// malformed returns why the resource is invalid, in Kafka's words, or "".
func (a *alteration) malformed() string {
	names := make([]string, len(a.changes))
	for i, one := range a.changes {
		names[i] = one.Name
	}
	if len(repeated(names)) > 0 {
		return "Error due to duplicate config keys"
	}
	if len(a.nulls) > 0 {
		return "Null value not supported for : " + strings.Join(a.nulls, ", ")
	}
	return ""
}

// set adds one operation. A null value is valid only with DELETE.
func (a *alteration) set(name string, operation controller.Operation, value *string) {
	one := controller.Change{Name: name, Operation: operation}
	if value != nil {
		one.Value = *value
	} else if operation != controller.Delete {
		a.nulls = append(a.nulls, name)
	}
	a.changes = append(a.changes, one)
}
