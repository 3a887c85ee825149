package config

import "fmt"

// LargestBatch is the size of the largest record batch that can be replicated between nodes. No topic
// accepts a larger batch, whatever max.message.bytes says.
const LargestBatch Size = 120 << 20

// groupRecord bounds the size of an offset commit record, without the client's metadata.
const groupRecord = 1 << 10

// overlappingLimits returns a warning for each limit that a smaller, related limit makes ineffective.
// validate rejects the combinations that cannot work at all.
func (c *Config) overlappingLimits() []string {
	var notes []string
	note := func(larger string, value Size, smaller string, limit Size, effect string) {
		if value > limit {
			notes = append(notes, fmt.Sprintf("%s is %s and %s is %s: %s", larger, value, smaller, limit, effect))
		}
	}
	note("log.max_message_bytes", c.Log.MaxMessageBytes, "the largest batch between nodes", LargestBatch,
		"larger ones are refused with MESSAGE_TOO_LARGE")
	note("log.max_message_bytes", c.Log.MaxMessageBytes, "log.segment_bytes", c.Log.SegmentBytes,
		"batches larger than a segment are refused with RECORD_LIST_TOO_LARGE")
	note("groups.offset_metadata_bytes", c.Groups.OffsetMetadataBytes, "the room in log.max_message_bytes",
		max(c.Log.MaxMessageBytes-groupRecord, 0), "offsets with a longer text cannot be stored")
	return notes
}
