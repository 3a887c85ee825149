package kafkaconfig

import "testing"

func TestSchemaValidationConfigs(t *testing.T) {
	for want, configs := range map[SchemaValidation]map[string]string{
		{}: {"confluent.value.schema.validation": "true", ValueValidation: "off", SchemaContext: "."},
		{Key: SchemaRule{ValidatePayload, RecordNameStrategy}, Context: "eu"}: {
			KeyValidation: " Payload\r\n", KeyStrategy: "recordnamestrategy", SchemaContext: " .eu",
		},
		{Value: SchemaRule{ValidateID, TopicRecordNameStrategy}}: {
			"confluent.value.schema.validation":     "TRUE",
			"confluent.value.subject.name.strategy": "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy",
		},
	} {
		if got, err := SchemaValidationOf(configs), ValidateTopic(configs, nil, Layers{}); got != want || err != nil {
			t.Errorf("%q: got %+v and %v, want %+v", configs, got, err, want)
		}
	}
	for name, value := range map[string]string{
		KeyValidation: "", ValueValidation: "true", ValueStrategy: "com.example.TopicNameStrategy", SchemaContext: "a:b",
	} {
		if ValidateTopic(map[string]string{name: value}, nil, Layers{}) == nil {
			t.Errorf("%s=%s is accepted", name, value)
		}
	}
}
