package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeCluster, versions 0-2 (KIP-700)
//
//	1    endpoint types (KIP-919): 1 asks for brokers, 2 for controllers
//	2    brokers that are fenced, if asked for
//
// There are no controllers apart from the brokers here, so their endpoints cannot be asked for. A registered
// broker that is unreachable or stalled counts as fenced, since it is of no use to clients.

// The endpoint types of KIP-919.
const (
	endpointBrokers     = 1
	endpointControllers = 2
)

// DescribeCluster handles DescribeCluster requests. It returns nil for those that TakeCut handles.
func DescribeCluster(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	body := r.Body.(*kmsg.DescribeClusterRequest)
	if admintag.CutTag.IsIn(&body.UnknownTags) {
		return nil
	}
	response := kmsg.NewPtrDescribeClusterResponse()
	if err := checkEndpointType(body); err != nil {
		response.ErrorCode, response.ErrorMessage = int16(err.Code), &err.Message
		return response
	}
	view := common.NewClusterView(env)
	response.ClusterID = view.Image.ClusterID()
	response.ControllerID = view.ControllerID(client.Listener)
	if body.IncludeClusterAuthorizedOperations {
		response.ClusterAuthorizedOperations = common.AuthorizedClusterOperations(env, client)
	}
	fenced := body.Version >= 2 && body.IncludeFencedBrokers
	if _, asked := admintag.Find(&body.UnknownTags); asked && env.AdminURL != nil {
		fenced = fenced || env.IsUnfit(env.NodeID) // The commands need the address of the node that they ask.
		admintag.Endpoint{NodeID: env.NodeID, URL: env.AdminURL()}.AddTo(&response.UnknownTags)
		if env.RegistryURL != nil {
			admintag.AddRegistry(&response.UnknownTags, env.RegistryURL())
		}
	}
	for _, broker := range view.Brokers(client.Listener, fenced) {
		at := kmsg.NewDescribeClusterResponseBroker()
		at.NodeID, at.Host, at.Port, at.Rack = broker.ID, broker.Host, broker.Port, broker.Rack
		at.IsFenced = !broker.Alive
		response.Brokers = append(response.Brokers, at)
	}
	return response
}

// checkEndpointType returns an error unless the request asks for broker endpoints. Version 0 has no endpoint
// type.
func checkEndpointType(r *kmsg.DescribeClusterRequest) *protocol.Error {
	switch {
	case r.Version == 0 || r.EndpointType == endpointBrokers:
		return nil
	case r.EndpointType == endpointControllers:
		return protocol.Errorf(protocol.MismatchedEndpointType,
			"The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER")
	}
	return protocol.Errorf(protocol.UnsupportedEndpointType, "Unsupported endpoint type %d", r.EndpointType)
}
