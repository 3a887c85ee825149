package rules

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

func TestAnOffsetsTopicThatDoesNotExistLacksNoGroups(t *testing.T) {
	for code, lacks := range map[protocol.Code]bool{
		protocol.UnknownTopicOrPartition: false, protocol.InvalidReplicationFactor: false,
		protocol.LeaderNotAvailable: true,
	} {
		topic := kmsg.MetadataResponseTopic{Topic: new(image.OffsetsTopic), ErrorCode: int16(code)}
		found := CoordinatorsOf(&kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{topic}})
		if (found.Err != nil) != lacks {
			t.Errorf("%v: got the error %v", code, found.Err)
		}
	}
}
