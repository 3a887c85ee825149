package site

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
)

// GroupConfigs returns the step that puts the configs that are set for groups into found. It fails with
// UNSUPPORTED_VERSION before Kafka 4.1, which cannot list them (KIP-1142).
func (s Source) GroupConfigs(found map[string]map[string]string) steps.Step {
	return func(c *kit.Context, done steps.Done) {
		request := &kmsg.ListConfigResourcesRequest{ResourceTypes: []int8{int8(kmsg.ConfigResourceTypeGroupConfig)}}
		call := kafkaclient.Call{Request: request, Lowest: 1, Highest: 1}
		Send(c, s, call, func(c *kit.Context, response *kmsg.ListConfigResourcesResponse, err error) {
			if err == nil {
				err = kafkaclient.ErrorOf(response.ErrorCode, nil)
			}
			if err != nil {
				done(c, err)
				return
			}
			var groups []kmsg.DescribeConfigsRequestResource
			for _, listed := range response.ConfigResources {
				groups = append(groups, kmsg.DescribeConfigsRequestResource{
					ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: listed.Name,
				})
			}
			s.describeGroups(groups, found)(c, done)
		})
	}
}

func (s Source) describeGroups(groups []kmsg.DescribeConfigsRequestResource,
	found map[string]map[string]string,
) steps.Step {
	chunks := slices.Collect(slices.Chunk(groups, PerRequest))
	return steps.Each(chunks, 1, func(c *kit.Context, chunk []kmsg.DescribeConfigsRequestResource,
		done steps.Done,
	) {
		call := kafkaclient.Call{Request: &kmsg.DescribeConfigsRequest{Resources: chunk}}
		Send(c, s, call, func(c *kit.Context, response *kmsg.DescribeConfigsResponse, err error) {
			if err != nil || len(response.Resources) < len(chunk) {
				done(c, cmp.Or(err, errNotInResponse))
				return
			}
			for _, group := range response.Resources {
				if refusal := kafkaclient.ErrorOf(group.ErrorCode, nil); refusal != nil && err == nil {
					err = fmt.Errorf("group %s: %w", group.ResourceName, refusal)
				}
				found[group.ResourceName] = map[string]string{}
				for _, config := range group.Configs {
					if config.Source == kmsg.ConfigSourceGroupConfig && config.Value != nil {
						found[group.ResourceName][config.Name] = *config.Value
					}
				}
			}
			done(c, err)
		})
	})
}
