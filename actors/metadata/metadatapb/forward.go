package metadatapb

import (
	"fmt"

	"google.golang.org/protobuf/proto"
)

// peerVersion is the first byte of a message between brokers.
const peerVersion = 1

// MaxPeerBytes limits the size of a message from another broker: a command, or its changes.
const MaxPeerBytes = 2 * MaxCommandBytes

// EncodePeer encodes a message for another broker: a forwarded request (Question), its response (Outcome),
// or a bootstrap status. It fails on invalid UTF-8, which clients may send, and on a message that is too
// large.
func EncodePeer(message proto.Message) ([]byte, error) {
	data, err := deterministic.MarshalAppend([]byte{peerVersion}, message)
	if err != nil {
		return nil, fmt.Errorf("encode %T: %w", message, err)
	}
	if len(data) > MaxPeerBytes {
		return nil, fmt.Errorf("encode %T: %d bytes, more than %d", message, len(data), MaxPeerBytes)
	}
	return data, nil
}

// DecodePeer parses what another broker has sent. Errors wrap ErrUnknown or ErrCorrupt.
func DecodePeer(data []byte, message proto.Message) error {
	if len(data) == 0 || len(data) > MaxPeerBytes {
		return fmt.Errorf("%w: %T of %d bytes", ErrCorrupt, message, len(data))
	}
	if data[0] != peerVersion {
		return fmt.Errorf("%w: %T version %d", ErrUnknown, message, data[0])
	}
	return unmarshal(data[1:], message)
}
