package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// AddRaftVoter, versions 0-1 (KIP-853)
//
//	1    whether to wait until the voter is committed
//
// The cluster chooses up to five of its nodes as voters of the metadata quorum (placement.Voters). Adding a
// node requires its Raft and Kafka addresses, which this request lacks. The request is therefore rejected
// with a message that names the command to use.
func AddRaftVoter(*request.Env, request.Client, *protocol.Request) kmsg.Response {
	response := kmsg.NewPtrAddRaftVoterResponse()
	response.ErrorCode = int16(protocol.UnsupportedVersion)
	response.ErrorMessage = new("The cluster chooses up to five of its nodes as voters. " +
		"To add a node, run: chronik-server cluster add-node ID --kafka HOST:PORT --raft HOST:PORT")
	return response
}
