package queues

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// cluster sends the requests of one operation.
type cluster struct {
	*ops.Session
	client *kgo.Client
	admin  *kadm.Client
}

func connect(s *ops.Session) (*cluster, error) {
	client, err := s.Client()
	if err != nil {
		return nil, err
	}
	return &cluster{s, client, kadm.NewClient(client)}, nil
}

// resource is a topic, a group or a broker.
type resource struct {
	kind kmsg.ConfigResourceType
	name string
}

func topic(name string) resource { return resource{kmsg.ConfigResourceTypeTopic, name} }
func group(name string) resource { return resource{kmsg.ConfigResourceTypeGroupConfig, name} }

func (r resource) failed(err error) error {
	if err == nil {
		return nil
	}
	kind := map[kmsg.ConfigResourceType]string{
		kmsg.ConfigResourceTypeTopic: "topic", kmsg.ConfigResourceTypeGroupConfig: "group",
	}
	return fmt.Errorf("%s %s: %w", cmp.Or(kind[r.kind], "node"), show.Text(r.name), err)
}

// described has the configs of a resource, including the defaults, or why they are unknown.
type described struct {
	values map[string]string
	err    error
}

// describeAll returns the configs of resources, by their names.
func (c *cluster) describeAll(resources ...resource) (map[string]described, error) {
	request, all := kmsg.NewPtrDescribeConfigsRequest(), map[string]described{}
	for _, r := range resources {
		request.Resources = append(request.Resources,
			kmsg.DescribeConfigsRequestResource{ResourceType: r.kind, ResourceName: r.name})
		all[r.name] = described{err: r.failed(ops.ErrNoAnswer)}
	}
	if len(resources) == 0 {
		return all, nil
	}
	response, err := request.RequestWith(c.Context, c.client)
	if err != nil {
		return nil, err
	}
	for _, answer := range response.Resources {
		r, values := resource{answer.ResourceType, answer.ResourceName}, map[string]string{}
		for _, config := range answer.Configs {
			values[config.Name] = *cmp.Or(config.Value, new(""))
		}
		err := ops.ErrorOf(answer.ErrorCode, answer.ErrorMessage)
		if errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.GroupAuthorizationFailed) {
			err = fmt.Errorf("the command needs the permission describe-configs: %w", err)
		}
		all[r.name] = described{values, r.failed(err)}
	}
	return all, nil
}

func (c *cluster) describe(r resource) (map[string]string, error) {
	all, err := c.describeAll(r)
	return all[r.name].values, cmp.Or(err, all[r.name].err)
}

// alter sets configs of a resource, or only validates that.
func (c *cluster) alter(r resource, values map[string]string, validateOnly bool) error {
	change := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: r.kind, ResourceName: r.name}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		change.Configs = append(change.Configs,
			kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: new(values[name])})
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources, request.ValidateOnly = append(request.Resources, change), validateOnly
	response, err := request.RequestWith(c.Context, c.client)
	if err != nil || len(response.Resources) != 1 {
		return r.failed(cmp.Or(err, ops.ErrNoAnswer))
	}
	return r.failed(ops.ErrorOf(response.Resources[0].ErrorCode, response.Resources[0].ErrorMessage))
}

// explainMissing replaces the error of a dead-letter topic that does not exist.
func explainMissing(letters string, err error) error {
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return fmt.Errorf("the dead-letter topic %s does not exist; queue create makes it again", letters)
	}
	return err
}

// logRanges returns the start and the end offsets of all partitions of a topic.
func (c *cluster) logRanges(name string) (starts, ends map[int32]kadm.ListedOffset, err error) {
	first, err := c.admin.ListStartOffsets(c.Context, name)
	if err = cmp.Or(err, first.Error()); err != nil {
		return nil, nil, topic(name).failed(err)
	}
	last, err := c.admin.ListEndOffsets(c.Context, name)
	return first[name], last[name], topic(name).failed(cmp.Or(err, last.Error()))
}
