package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// RemoveRaftVoter, version 0 (KIP-853)
//
// A node is a voter for as long as it belongs to the cluster. Its replicas have to be reassigned before it
// leaves, which takes longer than a request may. The request is therefore rejected with a message that names
// the command that does both.
func RemoveRaftVoter(*request.Env, request.Client, *protocol.Request) kmsg.Response {
	response := kmsg.NewPtrRemoveRaftVoterResponse()
	response.ErrorCode = int16(protocol.UnsupportedVersion)
	response.ErrorMessage = new("Every node of the cluster is a voter. To remove one, run: " +
		"chronik-server cluster remove-node ID")
	return response
}
