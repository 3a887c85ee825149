package admintag

import (
	"encoding/json"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// JSONTag is a tagged field whose value is JSON. A request has it with the value null to ask for it.
type JSONTag uint32

// The tagged fields that a standby cluster uses. A source that does not answer them is treated like Kafka.
const (
	// CopyTag adds a partition.CopyDescription to each latest offset of ListOffsets.
	CopyTag JSONTag = tag + 5
	// LoginsTag makes DescribeUserSCRAMCredentials return image.ExportedLogins.
	LoginsTag JSONTag = tag + 6
	// CutTag turns DescribeCluster into a cuts.Request, which is answered with a cuts.Response.
	CutTag JSONTag = tag + 8 // The commands of 0.5.0 send tag + 7.
)

// Set adds the tag to a message. The value has only plain fields.
func (t JSONTag) Set(tags *kmsg.Tags, value any) {
	data, _ := json.Marshal(value) // Plain fields always have an encoding.
	tags.Set(uint32(t), data)
}

// IsIn reports whether a message has the tag.
func (t JSONTag) IsIn(tags *kmsg.Tags) bool { return t.Read(tags, new(json.RawMessage)) }

// Read decodes the tag of a message, and reports whether it has a well-formed one.
func (t JSONTag) Read(tags *kmsg.Tags, into any) (found bool) {
	tags.Each(func(number uint32, value []byte) {
		found = found || number == uint32(t) && json.Unmarshal(value, into) == nil
	})
	return found
}
