package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// UnregisterController, version 0
//
// Every controller is also a broker, so removing a controller means removing its node. The request is
// rejected with a message that names the command to use.
func UnregisterController(*request.Env, request.Client, *protocol.Request) kmsg.Response {
	response := kmsg.NewPtrUnregisterControllerResponse()
	response.ErrorCode = int16(protocol.UnsupportedVersion)
	response.ErrorMessage = new("Every controller is also a broker. To remove its node, run: " +
		"chronik-server cluster remove-node ID")
	return response
}
