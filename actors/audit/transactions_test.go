package audit

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/admintag"
)

func TestOnlyAnOperatorsAbortIsAChange(t *testing.T) {
	request := &kmsg.InitProducerIDRequest{TransactionalID: new("job-7")}
	if IsChange(request.Key()) || IsAbort(request) {
		t.Error("the start of a producer counts as a change")
	}
	admintag.Abort{Started: 1}.AddTo(&request.UnknownTags)
	got := Changes(request, new(kmsg.InitProducerIDResponse))
	if !IsAbort(request) || len(got) != 1 || fmt.Sprint(got[0].Resources) != "[TRANSACTIONAL_ID:job-7]" {
		t.Errorf("got %v", got)
	}
	got = Changes(new(kmsg.WriteTxnMarkersRequest), &kmsg.WriteTxnMarkersResponse{
		Markers: []kmsg.WriteTxnMarkersResponseMarker{{ProducerID: 4, Topics: []kmsg.WriteTxnMarkersResponseMarkerTopic{
			{Topic: "ledger", Partitions: []kmsg.WriteTxnMarkersResponseMarkerTopicPartition{{Partition: 2}}},
		}}},
	})
	if !IsChange(kmsg.WriteTxnMarkers.Int16()) || len(got) != 1 || got[0].Resources[0] != "PRODUCER:4 in TOPIC:ledger-2" {
		t.Errorf("got %v", got)
	}
}
