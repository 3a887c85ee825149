package api

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Some failures have no error code that makes clients try again elsewhere. The connection is closed instead.

// Declines reports whether a request gets no response because this node is stalled. Requests for partitions,
// coordinators and the controller are not among them, since their codes make clients look for another node.
func Declines(env *request.Env, body kmsg.Request) bool {
	switch r := body.(type) {
	case *kmsg.InitProducerIDRequest:
		return r.TransactionalID == nil && request.IsStalled(env)
	case *kmsg.DescribeLogDirsRequest, *kmsg.AlterReplicaLogDirsRequest, *kmsg.DescribeQuorumRequest,
		*kmsg.ElectLeadersRequest:
		return request.IsStalled(env)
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
