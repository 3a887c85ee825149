package api

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/coordinator"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Some failures have no error code that makes clients try again elsewhere. The connection is closed instead.

// Declines reports whether a request gets no response because this node is stalled. Requests for partitions,
// coordinators and the controller are not among them, since their codes make clients look for another node.
func Declines(env *request.Env, body kmsg.Request) bool {
	switch r := body.(type) {
	case *kmsg.InitProducerIDRequest:
		return r.TransactionalID == nil && env.IsStalled()
	case *kmsg.DescribeLogDirsRequest, *kmsg.AlterReplicaLogDirsRequest, *kmsg.DescribeQuorumRequest,
		*kmsg.ElectLeadersRequest:
		return env.IsStalled()
	}
	return false
}

// Disconnects reports whether a client has to lose its connection in place of a response that it would not
// retry.
func Disconnects(client request.Client, response kmsg.Response) bool {
	r, is := response.(*kmsg.OffsetFetchResponse)
	if !is {
		return LooksFinal(response)
	}
	code := protocol.Code(r.ErrorCode)
	if len(r.Groups) == 1 {
		code = protocol.Code(r.Groups[0].ErrorCode)
	}
	lacksCoordinator := code == protocol.NotCoordinator || code == protocol.CoordinatorNotAvailable
	return lacksCoordinator && client.UsesLibrdkafka()
}

// IsStaleConnection reports whether a response has the code coordinator.StaleConnection.
func IsStaleConnection(response kmsg.Response) bool {
	const stale = int16(coordinator.StaleConnection)
	switch r := response.(type) {
	case *kmsg.EndTxnResponse:
		return r.ErrorCode == stale
	case *kmsg.AddOffsetsToTxnResponse:
		return r.ErrorCode == stale
	case *kmsg.AddPartitionsToTxnResponse:
		return slices.ContainsFunc(r.Topics, func(t kmsg.AddPartitionsToTxnResponseTopic) bool {
			return len(t.Partitions) > 0 && t.Partitions[0].ErrorCode == stale
		})
	}
	return false
}

// LooksFinal reports whether a response has NOT_CONTROLLER although clients send its request to any broker.
// They expect the broker to find the controller, and pass that code on to the application.
func LooksFinal(response kmsg.Response) bool {
	switch kmsg.Key(response.Key()) {
	case kmsg.CreateACLs, kmsg.DeleteACLs, kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs,
		kmsg.AlterClientQuotas, kmsg.CreateDelegationToken, kmsg.RenewDelegationToken,
		kmsg.ExpireDelegationToken, kmsg.DescribeQuorum, kmsg.UnregisterBroker:
		return slices.Contains(errorCodes(reflect.ValueOf(response).Elem()), protocol.NotController)
	}
	return false
}

// errorCodes returns the error codes at all levels of a response's struct.
func errorCodes(v reflect.Value) (codes []protocol.Code) {
	if code := v.FieldByName("ErrorCode"); code.IsValid() {
		codes = append(codes, protocol.Code(code.Int()))
	}
	for i := range v.NumField() {
		if list := v.Field(i); list.Kind() == reflect.Slice && list.Type().Elem().Kind() == reflect.Struct {
			for j := range list.Len() {
				codes = append(codes, errorCodes(list.Index(j))...)
			}
		}
	}
	return codes
}
