package interbroker

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestASmallRequestMayOvertakeALargeOneUnlessBothAreMarkers(t *testing.T) {
	other, marker := new(kmsg.OffsetFetchRequest), &kmsg.WriteTxnMarkersRequest{
		Markers: []kmsg.WriteTxnMarkersRequestMarker{
			{Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Partitions: []int32{0}}}},
		},
	}
	for _, large := range []kmsg.Request{other, marker} {
		for _, small := range []kmsg.Request{other, marker} {
			var sequence Sequence
			sequence.admit(1, "a/2", classOf(small, 100))
			if got := sequence.admit(1, "a/1", classOf(large, 1<<20)); got != (large != marker || small != marker) {
				t.Errorf("%T after %T: admitted: %t", large, small, got)
			}
		}
	}
}
