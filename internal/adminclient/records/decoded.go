package records

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// maxDecodedBytes is how much longer a record of the input may be if it has decoded fields. The topic's size
// limit does not bound them, since they repeat the names from the schema.
const maxDecodedBytes = 256 << 20

// decodedColumns follow recordColumns if there is a schema registry.
var decodedColumns = []string{"key_decoded", "value_decoded"}

// SubjectsOf returns the subjects under which the ids in a topic are looked up. Like Confluent's
// deserializers, it names only the context if the subject depends on the record's type.
func SubjectsOf(topic string, configs kafkaconfig.SchemaValidation) serde.Subjects {
	subject := func(rule kafkaconfig.SchemaRule, suffix string) string {
		if rule.Strategy != kafkaconfig.TopicNameStrategy {
			return serde.Qualify(configs.Context, "")
		}
		return serde.Qualify(configs.Context, topic+suffix)
	}
	return serde.Subjects{Key: subject(configs.Key, "-key"), Value: subject(configs.Value, "-value")}
}

// Decoded is the result of decoding a record by its schema ids.
type Decoded struct{ Key, Value DecodedField }

// DecodedField is a decoded key or value. It is zero for data without a schema id.
type DecodedField struct {
	serde.Decoded
	Err error
}

// Or returns the JSON, or stored if there is none.
func (f *DecodedField) Or(stored []byte) []byte {
	if f.JSON == nil {
		return stored
	}
	return f.JSON
}

// AppendDecodedLine is like AppendLine, and adds value_schema_id and value_schema_guid where they are known,
// with either value_decoded or value_decode_error, and the same for the key. The stored bytes stay, so Write
// restores the record exactly, and decoded_crc tells it whether the decoded fields were edited.
func AppendDecodedLine(b []byte, record *kgo.Record, decoded *Decoded) []byte {
	const end = "}\n"
	b = AppendLine(b, record)
	if b = b[:len(b)-len(end)]; decoded.Key.JSON != nil || decoded.Value.JSON != nil {
		key, value := show.EscapeJSON(decoded.Key.JSON), show.EscapeJSON(decoded.Value.JSON)
		b = appendCRC(append(b, `,"decoded_crc":`...), key, value)
	}
	b = decoded.Key.appendJSON(b, `,"key`)
	return append(decoded.Value.appendJSON(b, `,"value`), end...)
}

func (f *DecodedField) appendJSON(b []byte, prefix string) []byte {
	if f.JSON == nil && f.Err == nil {
		return b
	}
	if f.ID != 0 || f.Type != "" {
		b = strconv.AppendInt(append(append(b, prefix...), `_schema_id":`...), int64(f.ID), 10)
	}
	if f.GUID != "" {
		b = show.AppendJSON(append(append(b, prefix...), `_schema_guid":`...), f.GUID)
	}
	if b = append(b, prefix...); f.Err != nil {
		return show.AppendJSON(append(b, `_decode_error":`...), f.Err.Error())
	}
	return append(append(b, `_decoded":`...), show.EscapeJSON(f.JSON)...)
}
