package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// RemoveRaftVoter, version 0 (KIP-853)
//
// The cluster chooses its voters (placement.Voters), so a voter is removed by removing its node. Its replicas
// have to be reassigned before it leaves, which takes longer than a request may. The request is therefore
// rejected with a message that names the command that does both.
func RemoveRaftVoter(*request.Env, request.Client, *protocol.Request) kmsg.Response {
	response := kmsg.NewPtrRemoveRaftVoterResponse()
	response.ErrorCode = int16(protocol.UnsupportedVersion)
	response.ErrorMessage = new("The cluster chooses up to five of its nodes as voters. " +
		"To remove a node, run: chronik-server cluster remove-node ID")
	return response
}
