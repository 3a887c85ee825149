package kafkaconfig

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// CopyOf is given among the configs of a new topic to create it as a copy of an Original. The topic does not
// keep it as a config. Kafka and older versions refuse the name as unknown.
const CopyOf = "internal.copy.of"

// Original is what clients may remember of the topic that a copy continues.
type Original struct {
	Epoch uint64        // the highest leader epoch of its partitions
	ID    image.TopicID // which the copy keeps if that is safe; zero for a new id
}

// String returns the value of CopyOf.
func (o Original) String() string { return fmt.Sprintf("%d %s", o.Epoch, o.ID) }

// ParseOriginal reads the value of CopyOf. The error is a *protocol.Error with INVALID_CONFIG.
func ParseOriginal(value string) (o Original, err error) {
	epoch, id, _ := strings.Cut(value, " ")
	if o.Epoch, err = strconv.ParseUint(epoch, 10, 31); err == nil {
		o.ID, err = image.ParseTopicID(id)
	}
	if err != nil {
		return o, protocol.Errorf(protocol.InvalidConfig, "%s takes a leader epoch and a topic id.", CopyOf)
	}
	return o, nil
}
