package tunnel

import (
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// requireAck changes a Produce request with acks=0 to acks=1 in place, because a relayed request must have a
// response. It returns an empty response of the request's version, or nil for any other request.
func requireAck(frame []byte) *kmsg.ProduceResponse {
	r := kbin.Reader{Src: frame}
	if kmsg.Key(r.Int16()) != kmsg.Produce {
		return nil
	}
	response := &kmsg.ProduceResponse{Version: r.Int16()}
	r.Int32()          // correlation id
	r.NullableString() // client id
	if response.IsFlexible() {
		kmsg.SkipTags(&r)
		r.CompactNullableString() // transactional id
	} else if response.Version >= 3 {
		r.NullableString()
	}
	acks := r.Span(2)
	if !r.Ok() || acks[0] != 0 || acks[1] != 0 {
		return nil
	}
	acks[1] = 1
	return response
}

// succeeded decodes frame into response, and reports whether all partitions took their records.
func succeeded(response *kmsg.ProduceResponse, frame []byte) bool {
	r := kbin.Reader{Src: frame}
	r.Int32() // correlation id
	if response.IsFlexible() {
		kmsg.SkipTags(&r)
	}
	ok := response.ReadFrom(r.Src) == nil
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			ok = ok && partition.ErrorCode == 0
		}
	}
	return ok
}
