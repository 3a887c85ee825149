package controller

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// createTopic checks in Kafka's order: the name, whether it is taken, the configs, then the partitions.
func (p *Planner) createTopic(tail *image.Image, r CreateTopic) (*metadatapb.Command, error) {
	if err := checkNewName(tail, r.Name); err != nil {
		return nil, err
	}
	if err := checkNotReserved(tail, r); err != nil {
		return nil, err
	}
	original, err := takeOriginal(tail, &r)
	if err != nil {
		return nil, err
	}
	r.Configs = p.withBoundedDefaults(tail, r)
	configs, err := p.topicConfigs(tail, r)
	if err != nil {
		return nil, err
	}
	partitions, err := p.placeTopic(tail, r)
	if err == nil {
		err = cmp.Or(p.checkBounds(tail, r.Name, nil, configs),
			admitPartitions(tail, r.Name, configs, len(partitions)))
	}
	if err != nil {
		return nil, err
	}
	configs = p.markDefaultFactor(tail, r, configs)
	p.addWitnesses(tail, partitions)
	id, err := p.idOf(tail, r)
	if err != nil {
		return nil, err
	}
	var baseTerm uint64
	if original != nil {
		if baseTerm = tail.BaseTermAbove(original.Epoch); keepsID(tail, original) {
			id = original.ID
		}
	}
	return &metadatapb.Command{Kind: &metadatapb.Command_CreateTopic{CreateTopic: &metadatapb.CreateTopic{
		Name:       r.Name,
		Id:         id[:],
		Partitions: partitions,
		Configs:    configs,
		BaseTerm:   baseTerm,
	}}}, nil
}

// checkNewName returns an error if no topic of that name can be created.
func checkNewName(tail *image.Image, name string) error {
	if name == image.MetadataTopic {
		return refuse(protocol.InvalidRequest, "Creation of internal topic %s is prohibited.", name)
	}
	if reason := image.InvalidTopicName(name); reason != "" {
		return &protocol.Error{Code: protocol.InvalidTopicException, Message: reason}
	}
	if tail.Topic(name) != nil {
		return refuse(protocol.TopicAlreadyExists, "Topic '%s' already exists.", name)
	}
	if other, found := tail.Colliding(name); found {
		return refuse(protocol.InvalidTopicException, "Topic '%s' collides with existing topic: %s", name, other)
	}
	return nil
}

// topicConfigs checks the configs of a new topic and returns them, nil if there are none.
func (p *Planner) topicConfigs(tail *image.Image, r CreateTopic) (map[string]string, error) {
	wanted := r.Configs
	if len(wanted) == 0 && !isCoordinatorTopic(r.Name) {
		return nil, nil
	}
	configs := make(map[string]string, len(wanted))
	var missing []string
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if wanted[name] == nil {
			missing = append(missing, name)
			continue
		}
		configs[name] = *wanted[name]
	}
	if len(missing) > 0 {
		return nil, refuse(protocol.InvalidConfig, "Null value not supported for topic configs: %s",
			strings.Join(missing, ","))
	}
	if r.ID.IsZero() { // no restore, but perhaps a tool that copies the configs of a restored topic
		delete(configs, kafkaconfig.RemoteRestored)
		delete(configs, kafkaconfig.RestorePending)
		delete(configs, kafkaconfig.ProtectionKept)
		delete(configs, kafkaconfig.DefaultReplication)
	}
	if err := changeCopy(tail, nil, configs, wanted[image.CopyConfig]); err != nil {
		return nil, err
	}
	return configs, p.checkTopic(tail, r.Name, nil, configs)
}

// idOf returns the id of a new topic: the one that it asks for, or a new one.
func (p *Planner) idOf(tail *image.Image, r CreateTopic) (image.TopicID, error) {
	switch {
	case r.ID.IsZero():
		return p.newID(tail, r.Name)
	case r.ID.Reserved() || tail.TopicByID(r.ID) != nil:
		return r.ID, refuse(protocol.InvalidRequest, "The topic id %s is reserved or in use.", r.ID)
	}
	return r.ID, nil
}

// newID generates an unused topic id. A collision is practically impossible, but the check is cheap.
func (p *Planner) newID(tail *image.Image, name string) (image.TopicID, error) {
	for {
		id, err := image.NewTopicID(p.random)
		if name == image.ImportTopic {
			id = image.WithGuardMark(id)
		}
		if err != nil || tail.TopicByID(id) == nil {
			return id, err
		}
	}
}

func (p *Planner) deleteTopic(tail *image.Image, r DeleteTopic) (*metadatapb.Command, error) {
	topic := tail.TopicByID(r.ID)
	if r.Name != "" {
		topic = tail.Topic(r.Name)
	}
	switch {
	case topic != nil:
		if err := CheckDeletable(p.layers(tail), topic, p.guardOf(tail, topic)); err != nil {
			return nil, err
		}
		return &metadatapb.Command{Kind: &metadatapb.Command_DeleteTopic{DeleteTopic: &metadatapb.DeleteTopic{
			Id: topic.ID[:],
		}}}, nil
	case r.Name != "":
		return nil, refuse(protocol.UnknownTopicOrPartition, "This server does not host this topic-partition.")
	}
	return nil, refuse(protocol.UnknownTopicID, "This server does not host this topic ID.")
}

func (p *Planner) createPartitions(tail *image.Image, r CreatePartitions) (*metadatapb.Command, error) {
	topic := tail.Topic(r.Topic)
	if topic == nil {
		return nil, refuse(protocol.UnknownTopicOrPartition, "This server does not host this topic-partition.")
	}
	current, guard := int32(len(topic.Partitions)), p.guardOf(tail, topic)
	switch {
	case (topic.Copy.Follows() || topic.Copy.InDrill()) && !r.Mirrored:
		return nil, refuse(protocol.PolicyViolation, "Topic %s follows the mirror %s, and gets its partitions "+
			"from the source.", topic.Name, topic.Copy.Mirror)
	case topic.Copy.Is(image.Sealed):
		return nil, refuse(protocol.PolicyViolation, "Topic %s is read-only, since a standby cluster takes it "+
			"over.", topic.Name)
	case r.Count == current:
		return nil, refuse(protocol.InvalidPartitions, "Topic already has %d partition(s).", current)
	case r.Count < current:
		return nil, refuse(protocol.InvalidPartitions, "The topic %s currently has %d partition(s); "+
			"%d would not be an increase.", topic.Name, current, r.Count)
	case guard != nil || isCoordinatorTopic(topic.Name):
		return nil, errFixedPartitions(topic.Name, guard)
	case r.Assigned && int64(len(r.Assignments)) != int64(r.Count)-int64(current):
		return nil, refuse(protocol.InvalidReplicaAssignment, "Attempted to add %d additional partition(s), "+
			"but only %d assignment(s) were specified.", r.Count-current, len(r.Assignments))
	case r.Count-current > MaxPartitions:
		return nil, refuse(protocol.PolicyViolation, "Excessively large number of partitions per request.")
	}
	partitions, err := p.placeMore(tail, topic, r)
	if err == nil {
		err = admitPartitions(tail, topic.Name, topic.Configs, len(partitions))
	}
	if err != nil {
		return nil, err
	}
	p.addWitnesses(tail, partitions)
	command := &metadatapb.Command{Kind: &metadatapb.Command_CreatePartitions{
		CreatePartitions: &metadatapb.CreatePartitions{Id: topic.ID[:], From: current, Partitions: partitions},
	}}
	if image.MayHaveLostPartitions(tail, topic) {
		command.Format = image.SalvageFormat
	}
	return command, nil
}
