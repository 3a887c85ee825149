package controller

import (
	"maps"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

// takeOriginal removes kafkaconfig.CopyOf from a request, and returns its value. It returns nil unless the
// topic is to be a copy.
func takeOriginal(tail *image.Image, r *CreateTopic) (*kafkaconfig.Original, error) {
	value := r.Configs[kafkaconfig.CopyOf]
	if value == nil {
		return nil, nil
	}
	if !tail.AllRegistered() { // The copy would get too few replicas.
		return nil, refuse(protocol.InvalidConfig, "Topics can be copied as soon as all brokers have joined.")
	}
	r.Configs = maps.Clone(r.Configs)
	delete(r.Configs, kafkaconfig.CopyOf)
	original, err := kafkaconfig.ParseOriginal(*value)
	return &original, err
}

// keepsID reports whether a copy gets the id of its original, so that clients do not take it for a recreated
// topic. The id must never have named another topic of this cluster, whose segments, backups and committed
// offsets may still exist. That could be an earlier copy, or the topic of which the original is a copy.
func keepsID(tail *image.Image, original *kafkaconfig.Original) bool {
	return !original.ID.Reserved() && tail.TopicByID(original.ID) == nil && !tail.HasDeletedCopy() &&
		original.Epoch < image.MinBaseTerm
}
