package workers

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// resource is a group, a topic or a broker that has configs.
type resource struct {
	kind kmsg.ConfigResourceType
	name string
}

// configs are the configs of a resource, by name.
type configs map[string]config

type config struct {
	value string
	own   bool // set for this group or topic, and not a default
}

// groupConfigSource is Kafka's DYNAMIC_GROUP_CONFIG.
const groupConfigSource kmsg.ConfigSource = 8

func (c config) is(value string) bool { return strings.EqualFold(c.value, value) }

// describe reads the configs of a resource at the broker with the given address.
func (s *setup) describe(c *kit.Context, at string, of resource, then func(*kit.Context, configs, error)) {
	call := kafkaclient.Call{Address: at, Request: &kmsg.DescribeConfigsRequest{
		Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: of.kind, ResourceName: of.name}},
	}}
	kafkaclient.Send(c, s.options.Transport, call,
		func(c *kit.Context, r *kmsg.DescribeConfigsResponse, err error) {
			if err != nil || len(r.Resources) != 1 {
				then(c, nil, cmp.Or(err, errUnanswered))
				return
			}
			found := make(configs)
			for _, one := range r.Resources[0].Configs {
				found[one.Name] = config{
					value: strings.TrimSpace(*cmp.Or(one.Value, new(string))),
					own:   one.Source == groupConfigSource || one.Source == kmsg.ConfigSourceDynamicTopicConfig,
				}
			}
			then(c, found, kafkaclient.ErrorOf(r.Resources[0].ErrorCode, r.Resources[0].ErrorMessage))
		})
}

// alter sets configs of a resource, and continues with next unless that fails.
func (s *setup) alter(c *kit.Context, of resource, values map[string]string, next func(*kit.Context)) {
	if len(values) == 0 {
		next(c)
		return
	}
	change := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: of.kind, ResourceName: of.name}
	var shown []string
	for name, value := range kit.InOrder(values) {
		change.Configs = append(change.Configs,
			kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value})
		shown = append(shown, name+"="+value)
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = append(request.Resources, change)
	kafkaclient.Send(c, s.options.Transport, kafkaclient.Call{Request: request},
		func(c *kit.Context, r *kmsg.IncrementalAlterConfigsResponse, err error) {
			if err == nil {
				if err = errUnanswered; len(r.Resources) == 1 {
					err = kafkaclient.ErrorOf(r.Resources[0].ErrorCode, r.Resources[0].ErrorMessage)
				}
			}
			if err != nil {
				s.fail(c, fmt.Errorf("set %s for %s: %w", strings.Join(shown, ", "), of.name, err))
				return
			}
			c.Log().Info().Str("resource", of.name).Strs("configs", shown).Msg("changed configs")
			next(c)
		})
}

func isDenied(err error) bool {
	code := protocol.CodeOf(err)
	return code == protocol.GroupAuthorizationFailed || code == protocol.TopicAuthorizationFailed ||
		code == protocol.ClusterAuthorizationFailed
}
