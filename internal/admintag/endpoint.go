package admintag

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// tag is a tagged field (KIP-482) of DescribeCluster that Kafka ignores. If a request has it,
// the response has it too, with the node id as an int32 and then the URL.
const tag = 0x4348

// Endpoint is the HTTP listener of the node that has answered a DescribeCluster request.
type Endpoint struct {
	NodeID int32
	URL    string // It has the bound address, and is empty if the listener is off.
}

// AddTo adds the endpoint to the tagged fields of a message. In a request, the zero value asks for it.
func (e Endpoint) AddTo(tags *kmsg.Tags) {
	tags.Set(tag, append(binary.BigEndian.AppendUint32(nil, uint32(e.NodeID)), e.URL...))
}

// Find returns the endpoint in the tagged fields of a message.
func Find(tags *kmsg.Tags) (endpoint Endpoint, found bool) {
	tags.Each(func(number uint32, value []byte) {
		if number == tag && len(value) >= 4 {
			endpoint, found = Endpoint{int32(binary.BigEndian.Uint32(value)), string(value[4:])}, true
		}
	})
	return endpoint, found
}
