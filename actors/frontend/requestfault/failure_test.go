package requestfault

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// codesOf returns "topic/partition=code" for each partition of a response, in its order.
func codesOf(response kmsg.Response) (all []string) {
	for _, topic := range structOf(response).FieldByName("Topics").Seq2() {
		for _, p := range topic.FieldByName("Partitions").Seq2() {
			all = append(all, fmt.Sprintf("%s/%d=%d", textOf(topic, "Topic"), p.FieldByName("Partition").Int(),
				p.FieldByName("ErrorCode").Int()))
		}
	}
	return all
}

func hitBy(t *testing.T, f Fault, body kmsg.Request) *Hit {
	t.Helper()
	var s Set
	f.Key = kmsg.Key(body.Key())
	mustAdd(t, &s, f)
	return (&s).Match(Request{Body: body, Image: image.New()})
}

func TestOnlyTheMatchingPartitionsOfACommitFail(t *testing.T) {
	commit := &kmsg.OffsetCommitRequest{Version: 8, Group: "g", Topics: []kmsg.OffsetCommitRequestTopic{
		{Topic: "a", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: 0}, {Partition: 1}}},
		{Topic: "b", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: 0}}},
	}}
	before := commit.AppendTo(nil)
	serve := func(r kmsg.Request) kmsg.Response {
		response := &kmsg.OffsetCommitResponse{}
		for _, topic := range slices.Backward(r.(*kmsg.OffsetCommitRequest).Topics) {
			served := kmsg.OffsetCommitResponseTopic{Topic: topic.Topic}
			for _, p := range topic.Partitions {
				served.Partitions = append(served.Partitions, kmsg.OffsetCommitResponseTopicPartition{Partition: p.Partition})
			}
			response.Topics = append(response.Topics, served)
		}
		return response
	}
	for _, row := range []struct {
		fault        Fault
		served, want []string
	}{
		{Fault{Action: Fail, Topic: "a"}, []string{"b/0=0"}, []string{"a/0=7", "a/1=7", "b/0=0"}},
		{Fault{Action: Fail, Topic: "a", Partition: new(int32(0)), Group: "g"}, []string{"b/0=0", "a/1=0"}, []string{"a/0=7", "a/1=0", "b/0=0"}},
		{Fault{Action: Fail, Topic: "b", Partition: new(int32(0))}, []string{"a/0=0", "a/1=0"}, []string{"a/0=0", "a/1=0", "b/0=7"}},
		{Fault{Action: FailAfter, Topic: "b"}, []string{"b/0=0", "a/0=0", "a/1=0"}, []string{"a/0=0", "a/1=0", "b/0=7"}},
	} {
		row.fault.Code = 7
		hit := hitBy(t, row.fault, commit)
		served := serve(hit.Remainder())
		if got := codesOf(hit.Response(served)); !slices.Equal(got, row.want) || !slices.Equal(codesOf(served), row.served) {
			t.Errorf("%v: served %v and answered %v", row.fault, codesOf(served), got)
		}
	}
	if !bytes.Equal(commit.AppendTo(nil), before) {
		t.Error("the request has changed")
	}
	for _, f := range []Fault{{Topic: "c"}, {Topic: "b", Partition: new(int32(1))}, {Topic: "a", Group: "h"}} {
		if f.Action = DropRequest; hitBy(t, f, commit) != nil {
			t.Errorf("%v has hit the request", f)
		}
	}
}

func TestOnlyTheMatchingGroupsFail(t *testing.T) {
	find := &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{"a", "b"}}
	fault := Fault{Action: Fail, Code: protocol.CoordinatorNotAvailable, Group: "a"}
	hit := hitBy(t, fault, find)
	if rest := hit.Remainder().(*kmsg.FindCoordinatorRequest); !slices.Equal(rest.CoordinatorKeys, []string{"b"}) {
		t.Errorf("got the remainder %+v", rest)
	}
	served := kmsg.FindCoordinatorResponseCoordinator{Key: "b", NodeID: 3}
	got := hit.Response(&kmsg.FindCoordinatorResponse{Coordinators: []kmsg.FindCoordinatorResponseCoordinator{served}})
	all := got.(*kmsg.FindCoordinatorResponse).Coordinators
	if len(all) != 2 || all[0].Key != "a" || all[0].ErrorCode != 15 || all[0].NodeID != -1 || !reflect.DeepEqual(all[1], served) {
		t.Errorf("got %+v", all)
	}
	if find.CoordinatorType = 1; hitBy(t, fault, find) != nil {
		t.Error("a transactional id was taken for a group")
	}
}

func TestAFaultPassesOverRequestsOnWhichItHasNoEffect(t *testing.T) {
	if hitBy(t, Fault{Action: Fail, Code: 7}, &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{}}) != nil {
		t.Error("a response without a place for the code was counted as failed")
	}
	if hitBy(t, Fault{Action: DelayResponse, Delay: 1}, &kmsg.ProduceRequest{Version: 9}) != nil {
		t.Error("a request with acks=0 was counted as delayed")
	}
}
