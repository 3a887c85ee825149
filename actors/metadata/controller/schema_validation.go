package controller

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

// validationFormat is the first format (features.Format) whose brokers validate schemas. An older broker can
// store the topic configs, but would accept any record in the partitions that it leads.
const validationFormat = 9

// checkSchemaValidation refuses to turn on schema validation for a topic unless every broker can enforce it.
// The configs next would replace the configs has.
func checkSchemaValidation(tail *image.Image, topic string, has, next image.Configs) error {
	switch {
	case !kafkaconfig.SchemaValidationOf(next).Enabled() || kafkaconfig.SchemaValidationOf(has).Enabled():
	case image.IsInternal(topic):
		return refuse(protocol.InvalidConfig, "The internal topic %s cannot have schema validation.", topic)
	case !tail.Reads(validationFormat):
		return refuse(protocol.InvalidConfig, "Topics can have schema validation as soon as all brokers of the "+
			"cluster run this version or a newer one.")
	}
	return nil
}

// checkValidatesSchemas refuses the registration of an older broker while a topic has schema validation.
func checkValidatesSchemas(tail *image.Image, broker int32, supported features.Ranges) error {
	if (&image.Broker{Features: supported}).Reads(validationFormat) {
		return nil
	}
	for topic := range tail.Topics() {
		if kafkaconfig.SchemaValidationOf(topic.Configs).Enabled() {
			return refuse(protocol.InvalidRegistration, "Broker %d runs an older version, which cannot validate "+
				"schemas: upgrade it, or turn off the schema validation of topic %s.", broker, topic.Name)
		}
	}
	return nil
}
