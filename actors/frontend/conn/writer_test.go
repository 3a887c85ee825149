package conn

import (
	"net"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestAnUnreadableSegmentIsLoggedAndAClosedClientIsNot(t *testing.T) {
	b := requesttest.New(t, vfs.NewMem())
	b.CreateTopic("orders", 1, nil)
	b.Append("orders", 0, "v")
	ours, theirs := net.Pipe()
	theirs.Close()
	metrics := NewMetrics(prometheus.NewRegistry(), fetch.NewSessions(0, 1), kit.NewBudget(1))
	w := newWriter(ours, kittest.Deadline, &Shared{Metrics: metrics})
	for _, missingBytes := range []int64{0, 1, copyLimit} {
		region, err := b.Replica("orders", 0).View().Read(0, 1<<20, true)
		if err != nil {
			t.Fatal(err)
		}
		region.Length += missingBytes
		err = w.write([]reply{{Frame: fetch.Frame{Splices: []fetch.Splice{{Region: region}}}}})
		if logged := worthLogging(endedByWrite, err); err == nil || logged != (missingBytes > 0) {
			t.Errorf("%d missing bytes: got %v, logged: %t", missingBytes, err, logged)
		}
	}
}
