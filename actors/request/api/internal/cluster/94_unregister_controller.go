package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// UnregisterController, version 0
//
// There are no controllers beside the brokers. Whoever wants to be rid of one means the node that it was.
func UnregisterController(*request.Env, request.Client, *protocol.Request) kmsg.Response {
	response := kmsg.NewPtrUnregisterControllerResponse()
	response.ErrorCode = int16(protocol.UnsupportedVersion)
	response.ErrorMessage = new("Every node of the cluster is a controller. To remove one, run: " +
		"chronik-server cluster remove-node ID")
	return response
}
