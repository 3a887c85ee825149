package common

import (
	"strings"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Forwarded is a placeholder for the error code of a partition that was passed on to the group coordinator.
// The coordinator's result replaces it in the response.
const Forwarded protocol.Code = -2

// Outcomes hands out the error codes of the partitions of a request, in the order of the request.
type Outcomes struct {
	Known []protocol.Code // one for each partition, or Forwarded
	Code  protocol.Code   // the coordinator's code for all forwarded partitions
	Codes []protocol.Code // the coordinator's code for each forwarded partition, if Code is None
}

// Next returns the code of the next partition.
func (o *Outcomes) Next() protocol.Code {
	code := o.Known[0]
	o.Known = o.Known[1:]
	if code != Forwarded {
		return code
	}
	if code = o.Code; code == protocol.None {
		code, o.Codes = o.Codes[0], o.Codes[1:]
	}
	return code
}

// ResolveTopic looks up the topic of an offset commit by id or by name. It returns nil if there is no such
// topic. The code is the error to report for any partition that turns out not to exist.
func ResolveTopic(i *image.Image, byID bool, name string, id image.TopicID) (*image.Topic, protocol.Code) {
	if !byID {
		return i.Topic(name), protocol.UnknownTopicOrPartition
	}
	topic := i.TopicByID(id)
	if topic == nil {
		return nil, protocol.UnknownTopicID
	}
	return topic, protocol.UnknownTopicOrPartition
}

// VisibleEpoch returns the leader epoch of a committed offset as a client may set or see it. Only brokers use
// records.MirroredEpoch.
func VisibleEpoch(client request.Client, epoch int32) int32 {
	isBroker := client.Principal == "" && strings.HasPrefix(client.ID, request.BrokerClientPrefix)
	if epoch == records.MirroredEpoch && !isBroker {
		return int32(protocol.NoLeaderEpoch)
	}
	return epoch
}
