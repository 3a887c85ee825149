package controller

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// alterConfig computes the configs after the changes, checks them as a whole, and proposes the difference.
func (p *Planner) alterConfig(tail *image.Image, r AlterConfig) (*metadatapb.Command, error) {
	resource, err := resourceOf(tail, r)
	if err != nil {
		return nil, err
	}
	next, err := resource.changed(r)
	if err != nil {
		return nil, err
	}
	switch {
	case resource.topic != nil && resource.topic.Copy.InDrill() && wantedCopy(r.Changes) == nil &&
		changesRetention(resource.current, next):
		err = refuse(protocol.PolicyViolation, "Topic %s is in a drill, and has to keep its records until mirror "+
			"discard.", resource.topic.Name)
	case resource.topic != nil:
		keepCreationState(resource.current, next, r.Changes)
		keepProtection(resource.current, next, r)
		guard := p.guardOf(tail, resource.topic)
		keepGuardedConfigs(guard, resource.current, next, r)
		if err = changeCopy(tail, resource.topic.Copy, next, wantedCopy(r.Changes)); err == nil {
			err = p.checkTopic(tail, resource.topic.Name, resource.current, next)
		}
		if err == nil {
			err = p.checkBounds(tail, resource.name, resource.topic, next)
		}
		if err == nil && guard != nil {
			err = checkGuardedConfigs(guard, p.layers(tail), resource.current, next)
		}
	case resource.group != "":
		err = kafkaconfig.ValidateGroup(next, resource.current, p.layers(tail))
	case resource.clientMetrics != "":
		err = kafkaconfig.ValidateClientMetrics(next, resource.current)
	case r.Broker == image.PolicyBroker:
		err = checkPolicyRevision(tail, next)
	case r.Broker == image.LossBroker: // The image interprets the change.
	case r.Broker == image.MirrorBroker:
		err = checkMirrors(tail, next, r.Changes)
	case r.Broker == image.TenantBroker:
		err = checkTenants(tail, next, r.Changes)
	case r.Broker == image.MirroredAccessBroker:
	default:
		if gaps, set := resource.current[kafkaconfig.RegistryIDGaps]; set && r.Replace {
			next[kafkaconfig.RegistryIDGaps] = gaps // A tool that replaces all configs must not free lost ids.
		}
		err = checkBroker(tail, r.AllBrokers, resource.current, next)
	}
	if err != nil {
		return nil, err
	}
	command := difference(resource.current, next)
	command.Resource, command.Name = resource.kind, resource.name
	command.Group, command.ClientMetrics = resource.group, resource.clientMetrics
	return &metadatapb.Command{Kind: &metadatapb.Command_AlterConfig{AlterConfig: command}}, nil
}

// checkTopic validates the configs next that would replace a topic's configs has. For an internal topic it
// adds the required cleanup policy to next.
func (p *Planner) checkTopic(tail *image.Image, name string, has, next image.Configs) error {
	if err := enforceCompaction(name, has, next); err != nil {
		return err
	}
	if err := kafkaconfig.ValidateTopic(next, has, p.layers(tail)); err != nil {
		return err
	}
	if !kafkaconfig.IsTiered(next) {
		delete(next, kafkaconfig.RemoteRestored)
	}
	validates := kafkaconfig.SchemaValidationOf(next).Enabled() && !kafkaconfig.SchemaValidationOf(has).Enabled()
	if validates && image.IsInternal(name) {
		return refuse(protocol.InvalidConfig, "The internal topic %s cannot have schema validation.", name)
	}
	if kafkaconfig.IsQueue(next) && image.IsInternal(name) {
		return refuse(protocol.InvalidConfig, "The internal topic %s cannot be a queue.", name)
	}
	return nil
}

// checkBroker validates the dynamic configs next that would replace has, for all brokers or for one.
func checkBroker(tail *image.Image, allBrokers bool, has, next image.Configs) error {
	if err := kafkaconfig.ValidateBroker(next, has); err != nil {
		return err
	}
	before, had := has[kafkaconfig.LeaderRacks]
	if after, set := next[kafkaconfig.LeaderRacks]; !allBrokers && set && (!had || after != before) {
		return refuse(protocol.InvalidConfig, "The config %s cannot be set for a single broker. Set it for all "+
			"brokers, or for a topic.", kafkaconfig.LeaderRacks)
	}
	return nil
}

// keepCreationState protects the configs that a topic can get only at its creation. With another
// RemoteRestored, a partition would give up its own records for those in the bucket. RestorePending goes only
// when a request deletes it by name, so a tool that replaces all configs does not open a half-restored topic.
func keepCreationState(has image.Configs, next map[string]string, changes []Change) {
	for _, name := range []string{
		kafkaconfig.RemoteRestored, kafkaconfig.RestorePending, kafkaconfig.DefaultReplication,
	} {
		delete(next, name)
		if value, set := has[name]; set {
			next[name] = value
		}
	}
	for _, change := range changes {
		if change.Name == kafkaconfig.RestorePending && change.Operation == Delete {
			delete(next, change.Name)
		}
	}
}

// resource is the target of an AlterConfig.
type resource struct {
	kind          metadatapb.Resource
	name          string
	topic         *image.Topic // nil for others
	group         string       // empty for others
	clientMetrics string       // empty for others
	table         *kafkaconfig.Table
	current       image.Configs
}

func resourceOf(tail *image.Image, r AlterConfig) (resource, error) {
	if r.Group != "" {
		return resource{group: r.Group, table: kafkaconfig.Group, current: tail.GroupConfigs(r.Group)}, nil
	}
	if r.ClientMetrics != "" {
		current, _ := tail.ClientMetrics().Get(r.ClientMetrics)
		// Kafka does not know which of these configs are lists, so nothing can be appended to them.
		return resource{clientMetrics: r.ClientMetrics, table: new(kafkaconfig.Table), current: current}, nil
	}
	if r.AllBrokers {
		return resource{kind: metadatapb.Resource_RESOURCE_BROKER, table: kafkaconfig.Broker,
			current: tail.DefaultConfigs()}, nil
	}
	if r.Topic == "" {
		current := tail.BrokerConfigs(r.Broker)
		switch r.Broker {
		case image.PolicyBroker:
			current = tail.Policy()
		case image.MirrorBroker:
			current = image.StoredMirrors(tail)
		case image.TenantBroker:
			current = image.StoredTenants(tail)
		case image.MirroredAccessBroker:
			current = image.MirroredAccess(tail)
		}
		return resource{kind: metadatapb.Resource_RESOURCE_BROKER, name: strconv.Itoa(int(r.Broker)),
			table: kafkaconfig.Broker, current: current}, nil
	}
	if reason := image.InvalidTopicName(r.Topic); reason != "" {
		return resource{}, &protocol.Error{Code: protocol.InvalidTopicException, Message: reason}
	}
	topic := tail.Topic(r.Topic)
	if topic == nil {
		return resource{}, refuse(protocol.UnknownTopicOrPartition, "The topic '%s' does not exist.", r.Topic)
	}
	return resource{kind: metadatapb.Resource_RESOURCE_TOPIC, name: topic.Name, topic: topic,
		table: kafkaconfig.Topic, current: topic.Configs}, nil
}

// changed returns the configs of the resource after the changes.
func (s resource) changed(r AlterConfig) (map[string]string, error) {
	next := make(map[string]string, len(s.current)+len(r.Changes))
	if !r.Replace {
		maps.Copy(next, s.current)
	}
	for _, change := range r.Changes {
		switch change.Operation {
		case Set:
			next[change.Name] = change.Value
		case Delete:
			delete(next, change.Name)
		case Append, Subtract:
			value, err := s.edited(next, change)
			if err != nil {
				return nil, err
			}
			next[change.Name] = value
		default:
			return nil, refuse(protocol.UnknownServerError, "Unknown operations type %d", change.Operation)
		}
	}
	return next, nil
}

// edited returns the value of a list config after an Append or Subtract. An unset config starts from its
// default.
func (s resource) edited(configs map[string]string, change Change) (string, error) {
	definition := s.table.Lookup(change.Name)
	if definition == nil || definition.Type != kafkaconfig.List {
		verb := "APPEND"
		if change.Operation == Subtract {
			verb = "SUBTRACT"
		}
		return "", refuse(protocol.InvalidConfig, "Can't %s to key %s because its type is not LIST.",
			verb, change.Name)
	}
	value, set := configs[change.Name]
	if !set {
		value = definition.Default
	}
	elements := kafkaconfig.Elements(value)
	for _, element := range kafkaconfig.Elements(change.Value) {
		at := slices.Index(elements, element)
		switch {
		case change.Operation == Append && at < 0:
			elements = append(elements, element)
		case change.Operation == Subtract && at >= 0:
			elements = slices.Delete(elements, at, at+1)
		}
	}
	return strings.Join(elements, ","), nil
}

// difference returns the command that makes one set of configs into another.
func difference(from image.Configs, to map[string]string) *metadatapb.AlterConfig {
	command := &metadatapb.AlterConfig{}
	for name, value := range to {
		if old, had := from[name]; !had || old != value {
			if command.Set == nil {
				command.Set = make(map[string]string)
			}
			command.Set[name] = value
		}
	}
	for _, name := range slices.Sorted(maps.Keys(from)) {
		if _, kept := to[name]; !kept {
			command.Remove = append(command.Remove, name)
		}
	}
	return command
}
