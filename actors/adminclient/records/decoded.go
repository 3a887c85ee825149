package records

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/adminclient/show"
	"github.com/chronik-go/chronik/schema/serde"
)

// maxDecodedBytes is how much longer a record of the input may be if it has decoded fields. The topic's size
// limit does not bound them, since they repeat the names from the schema.
const maxDecodedBytes = 256 << 20

// decodedColumns follow recordColumns if there is a schema registry.
var decodedColumns = []string{"key_decoded", "value_decoded"}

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

// AppendDecodedLine is like AppendLine, and adds value_schema_id with either value_decoded or
// value_decode_error, and the same for the key. The stored bytes stay, so Write restores the record exactly.
func AppendDecodedLine(b []byte, record *kgo.Record, decoded *Decoded) []byte {
	const end = "}\n"
	b = AppendLine(b, record)
	b = decoded.Key.appendJSON(b[:len(b)-len(end)], `,"key`)
	return append(decoded.Value.appendJSON(b, `,"value`), end...)
}

func (f *DecodedField) appendJSON(b []byte, prefix string) []byte {
	if f.JSON == nil && f.Err == nil {
		return b
	}
	b = strconv.AppendInt(append(append(b, prefix...), `_schema_id":`...), int64(f.ID), 10)
	if b = append(b, prefix...); f.Err != nil {
		return show.AppendJSON(append(b, `_decode_error":`...), f.Err.Error())
	}
	return append(append(b, `_decoded":`...), show.EscapeJSON(f.JSON)...)
}
