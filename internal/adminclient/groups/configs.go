package groups

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Configure changes the configs of a group (KIP-848), or lists them if no change is given.
type Configure struct {
	Group   string   // It need not exist yet.
	Configs []string // KEY=VALUE. Times may have units.
	Reset   []string // Configs to revert to their defaults.
}

// groupConfig is one config of a group.
type groupConfig struct {
	Key   string  `json:"key"`
	Value *string `json:"value"` // null after a reset, and where the config has no value
	Set   bool    `json:"set"`   // for the group
}

const groupResource = kmsg.ConfigResourceTypeGroupConfig

// groupConfigSource is GROUP_CONFIG, the source of a group's own configs in DescribeConfigs.
const groupConfigSource kmsg.ConfigSource = 8

var errNoConfigs = errors.New("the cluster did not answer for its configs")

// Run prints the changed configs, or all of them.
func (c *Configure) Run(s *ops.Session) error {
	configs, err := c.changes()
	if err != nil {
		return err
	}
	client, err := s.Client()
	if err != nil {
		return err
	}
	if len(configs) > 0 {
		err = c.alter(s, client, configs)
	} else {
		configs, err = c.describe(s, client)
	}
	if err != nil {
		return fmt.Errorf("group %s: %w", show.Text(c.Group), err)
	}
	if s.JSON {
		return s.Value(configs)
	}
	table := s.Table("CONFIG", "VALUE", "SOURCE")
	for _, config := range configs {
		value, source := none, "default"
		if config.Value != nil {
			value = ops.ReadableConfig(config.Key, *config.Value)
		}
		if config.Set {
			source = "group"
		}
		table.Row(config.Key, value, source)
	}
	return table.End()
}

// changes returns the configs as they will be, in Kafka's units.
func (c *Configure) changes() (configs []groupConfig, err error) {
	for i, word := range slices.Concat(c.Configs, c.Reset) {
		key, value, hasValue := strings.Cut(word, "=")
		config := groupConfig{Key: strings.ToLower(strings.TrimSpace(key)), Set: i < len(c.Configs)}
		switch {
		case len(word) >= kafkaconfig.MaxValueBytes:
			return nil, ops.Misuse("%.100q is too long for a config", word)
		case config.Key == "" || hasValue != config.Set:
			return nil, ops.Misuse("%.100q: give configs as KEY=VALUE, and --reset KEY", word)
		case config.Set:
			if value, err = ops.ParseConfig(kafkaconfig.Group, config.Key, strings.TrimSpace(value)); err != nil {
				return nil, err
			}
			config.Value = &value
		case kafkaconfig.Group.Lookup(config.Key) == nil: // A broker reports success for any name.
			return nil, ops.Misuse("--reset: groups have no config %.100q", word)
		}
		configs = append(configs, config)
	}
	return configs, nil
}

func (c *Configure) alter(s *ops.Session, client *kgo.Client, configs []groupConfig) error {
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: groupResource, ResourceName: c.Group}
	for _, config := range configs {
		change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: config.Key, Value: config.Value}
		if !config.Set {
			change.Op = kmsg.IncrementalAlterConfigOpDelete
		}
		resource.Configs = append(resource.Configs, change)
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = append(request.Resources, resource)
	response, err := request.RequestWith(s.Context, client)
	if err != nil {
		return err
	}
	if len(response.Resources) != 1 {
		return errNoConfigs
	}
	if err := ops.ErrorOf(response.Resources[0].ErrorCode, response.Resources[0].ErrorMessage); err != nil {
		return err
	}
	for _, config := range configs {
		if config.Set {
			s.NoteIgnoredConfig(kafkaconfig.Group, config.Key)
		}
	}
	return nil
}

func (c *Configure) describe(s *ops.Session, client *kgo.Client) ([]groupConfig, error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = append(request.Resources,
		kmsg.DescribeConfigsRequestResource{ResourceType: groupResource, ResourceName: c.Group})
	response, err := request.RequestWith(s.Context, client)
	if err != nil {
		return nil, err
	}
	if len(response.Resources) != 1 {
		return nil, errNoConfigs
	}
	resource, configs := &response.Resources[0], []groupConfig{}
	for _, config := range resource.Configs {
		configs = append(configs, groupConfig{config.Name, config.Value, config.Source == groupConfigSource})
	}
	slices.SortFunc(configs, func(a, b groupConfig) int { return strings.Compare(a.Key, b.Key) })
	return configs, ops.ErrorOf(resource.ErrorCode, resource.ErrorMessage)
}
