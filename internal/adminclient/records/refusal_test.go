package records

import (
	"encoding/binary"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAStallShowsTheRefusalThatWasRetried(t *testing.T) {
	for _, version := range []int16{8, 13} {
		c := &watchedConn{refusals: new(refusals), versions: map[uint32]int16{1: version, 3: version}}
		receive := func(correlationID uint32, code int16) string {
			response := kmsg.ProduceResponse{Version: version, Topics: []kmsg.ProduceResponseTopic{{
				Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: code, ErrorMessage: new("it is loading")}},
			}}}
			body := binary.BigEndian.AppendUint32(nil, correlationID)
			if response.IsFlexible() {
				body = append(body, 0)
			}
			body = response.AppendTo(body)
			for _, b := range append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...) {
				c.consume([]byte{b})
			}
			return c.refusals.explainStall(kgo.ErrRecordTimeout).Error()
		}
		receive(1, kerr.NotEnoughReplicas.Code)
		if got := receive(2, 0); !strings.Contains(got, "NOT_ENOUGH_REPLICAS") || !strings.Contains(got, "it is loading") {
			t.Errorf("after the response to another request: got %s", got)
		}
		if got := receive(3, 0); got != kgo.ErrRecordTimeout.Error() {
			t.Errorf("after a success: got %s", got)
		}
	}
}
