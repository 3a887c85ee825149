package requestfault

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// A Metadata request is always executed, if only without topics. A client that got a response without brokers
// would ignore it, or forget the brokers that it knows.

// firstMetadataCode is the first Metadata version whose response has a top-level error code (KIP-1102).
const firstMetadataCode = 13

func asksForAllTopics(body kmsg.Request) bool {
	r, is := body.(*kmsg.MetadataRequest)
	return is && (r.Topics == nil || r.Version == 0 && len(r.Topics) == 0)
}

// failsMetadata reports whether the code belongs at the top level of a Metadata response.
func (h *Hit) failsMetadata() bool {
	r := h.request.Body.(*kmsg.MetadataRequest)
	hasNoTopics := len(r.Topics) == 0 && !asksForAllTopics(r)
	return r.Version >= firstMetadataCode && h.Topic == "" &&
		(h.Code == protocol.RebootstrapRequired || hasNoTopics)
}

// remainingMetadata leaves the failing topics out of the request, so that they are not created.
func (h *Hit) remainingMetadata() kmsg.Request {
	if asksForAllTopics(h.request.Body) {
		return h.request.Body
	}
	rest, _ := h.prune(structOf(h.request.Body), reflect.TypeFor[kmsg.MetadataResponse](), h.root())
	return rest.Addr().Interface().(kmsg.Request)
}

func (h *Hit) metadataResponse(served kmsg.Response) kmsg.Response {
	asked, answer := *h.request.Body.(*kmsg.MetadataRequest), kmsg.NewMetadataResponse()
	if served != nil {
		answer = *served.(*kmsg.MetadataResponse)
	}
	if asksForAllTopics(&asked) {
		asked.Topics = nil
		for _, topic := range answer.Topics {
			asked.Topics = append(asked.Topics, kmsg.MetadataRequestTopic{Topic: topic.Topic, TopicID: topic.TopicID})
		}
	}
	if h.failsMetadata() {
		answer.ErrorCode = int16(h.Code)
	}
	h.failLists(structOf(&asked), structOf(&answer), h.root())
	return &answer
}
