package topics

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeConfigs, versions 1-4
//
//	1    sources instead of "is default"; synonyms if asked for
//	2    quotas count; there are none here
//	3    types; documentation if asked for
//	4    flexible
//
// The supported resources are topics, groups, client metrics subscriptions and this broker. An empty broker
// name selects the dynamic defaults of all brokers. A config that has one possible value here, or no effect,
// says so in its documentation. A group need not exist. The broker has one logger, see loggers.go.
func DescribeConfigs(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	body := r.Body.(*kmsg.DescribeConfigsRequest)
	response := kmsg.NewPtrDescribeConfigsResponse()
	response.Resources = make([]kmsg.DescribeConfigsResponseResource, 0, len(body.Resources))
	d := configDescriber{env: env, client: client, image: env.Image(), synonyms: body.IncludeSynonyms,
		documentation: body.IncludeDocumentation}
	for _, resource := range body.Resources {
		answer := kmsg.NewDescribeConfigsResponseResource()
		answer.ResourceType, answer.ResourceName = resource.ResourceType, resource.ResourceName
		entries, err := d.resource(resource)
		if err != nil {
			answer.ErrorCode, answer.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
		}
		answer.Configs = d.configs(entries, resource.ConfigNames)
		response.Resources = append(response.Resources, answer)
	}
	return response
}

// configDescriber builds the response to one DescribeConfigs request from one metadata image.
type configDescriber struct {
	env                     *request.Env
	client                  request.Client
	image                   *image.Image
	synonyms, documentation bool
}

// describedEntry is a resolved config of a resource.
type describedEntry struct {
	kafkaconfig.Entry
	readOnly bool
}

func (d configDescriber) resource(r kmsg.DescribeConfigsRequestResource) ([]describedEntry, error) {
	if r.ResourceType == admintag.TenantResource {
		return d.tenants(r.ResourceName)
	}
	on := aclResourceOf(r.ResourceType, r.ResourceName)
	if code := d.env.Refusal(d.client, acl.DescribeConfigs, on); code != protocol.None {
		return nil, &protocol.Error{Code: code}
	}
	switch r.ResourceType {
	case kmsg.ConfigResourceTypeTopic:
		return d.topic(r.ResourceName, r.ConfigNames)
	case kmsg.ConfigResourceTypeBroker:
		return d.broker(r.ResourceName)
	case kmsg.ConfigResourceTypeGroupConfig:
		return d.group(r.ResourceName)
	case kmsg.ConfigResourceTypeClientMetrics:
		return d.clientMetrics(r.ResourceName)
	case kmsg.ConfigResourceTypeBrokerLogger:
		return d.loggers(r.ResourceName)
	}
	return nil, protocol.Errorf(protocol.InvalidRequest, "Unsupported resource type: %d", int8(r.ResourceType))
}

// aclResourceOf returns the ACL resource that protects a config resource: the topic, the group, or else the
// cluster.
func aclResourceOf(kind kmsg.ConfigResourceType, name string) acl.Resource {
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		return acl.Topic(name)
	case kmsg.ConfigResourceTypeGroupConfig:
		return acl.Group(name)
	}
	return acl.Cluster
}

func (d configDescriber) topic(name string, asked []string) ([]describedEntry, error) {
	if reason := image.InvalidTopicName(name); reason != "" {
		return nil, &protocol.Error{Code: protocol.InvalidTopicException, Message: reason}
	}
	topic := d.image.Topic(name)
	if topic == nil {
		return nil, &protocol.Error{Code: protocol.UnknownTopicOrPartition}
	}
	// A promoted topic is an ordinary one for tools that copy or compare configs.
	showsCopy := !topic.Copy.Is(image.Promoted) || slices.Contains(asked, image.CopyConfig)
	var entries []describedEntry
	for _, entry := range d.env.Layers(d.image, topic).DescribeTopic() {
		if entry.Definition.Name != image.CopyConfig || showsCopy {
			entries = append(entries, describedEntry{entry, entry.Definition.State})
		}
	}
	return entries, nil
}

func (d configDescriber) group(name string) ([]describedEntry, error) {
	if name == "" {
		return nil, protocol.Errorf(protocol.InvalidRequest, "Group name must not be empty")
	}
	layers := d.env.Layers(d.image, nil)
	layers.Group = d.image.GroupConfigs(name)
	var entries []describedEntry
	for _, definition := range kafkaconfig.Group.All() {
		entries = append(entries, describedEntry{layers.ResolveGroup(definition), false})
	}
	return entries, nil
}

func (d configDescriber) clientMetrics(name string) ([]describedEntry, error) {
	if name == "" {
		return nil, protocol.Errorf(protocol.InvalidRequest, "Client metrics subscription name must not be empty")
	}
	configs, _ := d.image.ClientMetrics().Get(name)
	var entries []describedEntry
	for _, definition := range kafkaconfig.ClientMetrics.All() {
		entries = append(entries, describedEntry{kafkaconfig.ResolveClientMetrics(configs, definition), false})
	}
	return entries, nil
}

func (d configDescriber) broker(name string) ([]describedEntry, error) {
	broker, all, err := kafkaconfig.ParseBroker(name)
	if err != nil {
		return nil, err
	}
	if all {
		return d.defaults(), nil
	}
	if broker != d.env.NodeID {
		return nil, protocol.Errorf(protocol.InvalidRequest,
			"Unexpected broker id, expected %d or empty string, but received %s", d.env.NodeID, name)
	}
	layers := d.env.Layers(d.image, nil)
	var entries []describedEntry
	for _, definition := range kafkaconfig.Broker.All() {
		entry := layers.ResolveBroker(definition)
		if definition.Hidden && entry.Source == kafkaconfig.SourceDefault {
			continue
		}
		entries = append(entries, describedEntry{entry, !definition.Dynamic})
	}
	if access := d.env.Access(); access.Enforced {
		entries = append(entries, describedEntry{kafkaconfig.OpenUnruledEntry(access.Unruled), true})
	}
	return entries, nil
}

// defaults returns the dynamic configs of all brokers, and no others.
func (d configDescriber) defaults() []describedEntry {
	layers := d.env.Layers(d.image, nil)
	layers.Broker = nil
	var entries []describedEntry
	for _, definition := range kafkaconfig.Broker.All() {
		entry := layers.ResolveBroker(definition)
		if entry.Source != kafkaconfig.SourceDefaultBroker {
			continue
		}
		entry.Candidates = slices.DeleteFunc(entry.Candidates, func(v kafkaconfig.Value) bool {
			return v.Source != kafkaconfig.SourceDefaultBroker
		})
		entries = append(entries, describedEntry{entry, false})
	}
	return entries
}

// configs returns the configs that the client asked for: all if it named none.
func (d configDescriber) configs(entries []describedEntry, names []string,
) []kmsg.DescribeConfigsResponseResourceConfig {
	wanted := make(map[string]bool, len(names))
	for _, name := range names {
		wanted[name] = true
	}
	answers := []kmsg.DescribeConfigsResponseResourceConfig{}
	for _, entry := range entries {
		if len(names) == 0 || wanted[entry.Definition.Name] {
			answers = append(answers, d.config(entry))
		}
	}
	return answers
}

func (d configDescriber) config(entry describedEntry) kmsg.DescribeConfigsResponseResourceConfig {
	definition := entry.Definition
	answer := kmsg.NewDescribeConfigsResponseResourceConfig()
	answer.Name, answer.Value = definition.Name, valueOf(entry.Entry)
	answer.ReadOnly, answer.IsSensitive = entry.readOnly, definition.Sensitive()
	answer.Source = kmsg.ConfigSource(entry.Source)
	answer.ConfigType = kmsg.ConfigType(definition.Type)
	if entry.Source == kafkaconfig.SourceLogger { // Kafka has none, and says so without being asked
		answer.Documentation = new("")
	} else if d.documentation {
		answer.Documentation = new(definition.Documentation())
	}
	answer.ConfigSynonyms = []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{}
	if !d.synonyms {
		return answer
	}
	for _, candidate := range entry.Candidates {
		synonym := kmsg.NewDescribeConfigsResponseResourceConfigConfigSynonym()
		synonym.Name, synonym.Source = candidate.Name, kmsg.ConfigSource(candidate.Source)
		if !definition.Sensitive() {
			synonym.Value = new(candidate.Value)
		}
		answer.ConfigSynonyms = append(answer.ConfigSynonyms, synonym)
	}
	return answer
}

// valueOf returns the value of a config as the client sees it: null when it is unset or sensitive.
func valueOf(entry kafkaconfig.Entry) *string {
	if entry.Unset || entry.Definition.Sensitive() {
		return nil
	}
	return &entry.Value
}
