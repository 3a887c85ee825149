package admintag

import "github.com/twmb/franz-go/pkg/kmsg"

// BytesTag is a tagged field whose value is opaque.
type BytesTag uint32

// The tagged fields that carry the finished ranges of share groups, in the forms of package finished. A
// partition without a tag has no such ranges, so a broker that ignores the tags has only start offsets.
const (
	// FinishedTag is a delta on a partition of the requests AlterShareGroupOffsets and
	// InitializeShareGroupState, and of the responses to DescribeShareGroupOffsets and
	// ReadShareGroupStateSummary.
	FinishedTag BytesTag = tag + 20
	// DigestTag is a digest on a partition of a ReadShareGroupStateSummary request.
	DigestTag BytesTag = tag + 21
	// AskFinishedTag asks for FinishedTag. On a group of DescribeShareGroupOffsets its value is Digests, and on
	// ReadShareGroupStateSummary it is null.
	AskFinishedTag JSONTag = tag + 22
	// TakesFinishedTag on the response to AlterShareGroupOffsets says that FinishedTag was not ignored.
	TakesFinishedTag JSONTag = tag + 23
)

// Digests has the digests of the ranges that a client knows already, by topic and partition.
type Digests map[string]map[int32][]byte

// Set adds the tag to a message, unless the value is empty.
func (t BytesTag) Set(tags *kmsg.Tags, value []byte) {
	if len(value) > 0 {
		tags.Set(uint32(t), value)
	}
}

// Read returns the value of the tag in a message, or nil. It may share the memory of the message.
func (t BytesTag) Read(tags *kmsg.Tags) (found []byte) {
	tags.Each(func(number uint32, value []byte) {
		if number == uint32(t) {
			found = value
		}
	})
	return found
}
