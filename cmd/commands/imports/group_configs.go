package imports

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// groupConfigs has the configs that are set for groups, by group and name.
type groupConfigs map[string]map[string]string

// groupConfigs also reports whether the cluster can list them, which Kafka does since 4.1 (KIP-1142).
// It asks for the named groups in any case, since the list omits those that the user may not describe.
func (c *cluster) groupConfigs(ctx context.Context, names ...string,
) (found groupConfigs, canList bool, err error) {
	const kind = kmsg.ConfigResourceTypeGroupConfig
	found = groupConfigs{}
	list := &kmsg.ListConfigResourcesRequest{ResourceTypes: []int8{int8(kind)}}
	versions, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, c.client)
	if err != nil {
		return found, false, err
	}
	if version, _ := kversion.FromApiVersionsResponse(versions).LookupMaxKeyVersion(list.Key()); version < 1 {
		return found, false, nil
	}
	listed, err := list.RequestWith(ctx, c.client)
	if err == nil {
		err = kerr.ErrorForCode(listed.ErrorCode)
	}
	if err != nil || len(listed.ConfigResources)+len(names) == 0 {
		return found, true, err
	}
	for _, one := range listed.ConfigResources {
		names = append(names, one.Name)
	}
	describe := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		describe.Resources = append(describe.Resources,
			kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name})
	}
	described, err := describe.RequestWith(ctx, c.client)
	if err != nil {
		return found, true, err
	}
	for _, group := range described.Resources {
		err = cmp.Or(err, kerr.ErrorForCode(group.ErrorCode))
		found[group.ResourceName] = map[string]string{}
		for _, config := range group.Configs {
			if config.Source == kmsg.ConfigSourceGroupConfig && config.Value != nil {
				found[group.ResourceName][config.Name] = *config.Value
			}
		}
	}
	return found, true, err
}

// syncGroupConfigs copies the configs of groups. A share group whose start offsets or configs are unknown
// begins at the log start where it has no offset, since the default would skip its unfinished jobs.
func (r *run) syncGroupConfigs(ctx context.Context) error {
	if !r.wants(groupsPart) {
		return nil
	}
	var there, here groupConfigs
	var canList bool
	var groups []string // that an earlier import has configured, and share groups
	for key := range r.state {
		if key.Group != "" && key == r.groupKey(key.Group) {
			groups = append(groups, key.Group)
		}
	}
	groups = slices.AppendSeq(groups, maps.Keys(r.shares))
	unread := retry(ctx, func() (err error) {
		there, canList, err = r.from.groupConfigs(ctx, groups...)
		return err
	})
	if unread != nil {
		r.warn("The configs of groups are not all copied; that needs DescribeConfigs on the source cluster and "+
			"on its groups: %v.", unread)
	}
	for _, name := range slices.Sorted(maps.Keys(r.shares)) {
		if err := r.shares[name]; err != nil {
			r.warn("The share group %s begins at the log start, since its start offsets are unknown: %v.", name, err)
		} else if unread == nil && canList || there[name][kafkaconfig.ShareReset] != "" {
			continue
		}
		there[name] = rules.Merged(there[name])
		there[name][kafkaconfig.ShareReset] = "earliest"
	}
	if groups = slices.AppendSeq(groups, maps.Keys(there)); len(groups) == 0 {
		return nil
	}
	err := retry(ctx, func() (err error) { here, _, err = r.to.groupConfigs(ctx); return err })
	for _, name := range slices.Compact(slices.Sorted(slices.Values(groups))) {
		if err == nil {
			err = r.applyGroupConfigs(ctx, name, there[name], here[name], unread == nil && canList)
		}
	}
	if err != nil {
		return fmt.Errorf("%s, configs of groups: %w", r.to.role, err)
	}
	return nil
}

func (r *run) groupKey(group string) stateKey { return stateKey{Source: r.sourceID, Group: group} }

// applyGroupConfigs changes the configs of a group that are unset here or were copied. It removes none unless
// all of the source are known.
func (r *run) applyGroupConfigs(ctx context.Context, group string, there, here map[string]string,
	isComplete bool,
) error {
	copied := cmp.Or(r.state[r.groupKey(group)], new(stateValue)).Configs
	record, changes := rules.Merged(copied), map[string]*string{}
	for _, key := range slices.Sorted(maps.Keys(rules.Merged(here, there))) {
		now, isSet := here[key]
		wanted, isWanted := there[key]
		isCopied := isSet && copied[key] != "" && slices.Contains(strings.Split(copied[key], "\n"), now)
		switch {
		case !isWanted && isCopied && isComplete:
			changes[key] = nil
		case !isWanted, isSet && now == wanted:
		case !isSet || isCopied:
			record[key], changes[key] = now+"\n"+wanted, &wanted
		default:
			r.warn("The group %s keeps its own %s.", group, key)
		}
	}
	if len(changes) == 0 {
		return nil
	}
	if err := r.save(ctx, state{r.groupKey(group): {Configs: record}}); err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(changes)) { // A refused value holds up no other.
		if err := r.to.setGroupConfig(ctx, group, key, changes[key]); err != nil {
			r.fail(fmt.Errorf("group %q, config %s: %w; set another value with group config", group, key, err))
		}
	}
	return nil
}

// setGroupConfig removes the config if value is nil.
func (c *cluster) setGroupConfig(ctx context.Context, group, key string, value *string) error {
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: value}
	if value == nil {
		change.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	request := kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change},
	}}}
	return retry(ctx, func() error {
		response, err := request.RequestWith(ctx, c.client)
		if err != nil {
			return err
		}
		for _, one := range response.Resources {
			if err := kerr.ErrorForCode(one.ErrorCode); err != nil {
				return ops.Refused(err, *cmp.Or(one.ErrorMessage, new("")))
			}
		}
		return nil
	})
}
