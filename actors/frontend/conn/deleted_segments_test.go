package conn

import (
	"net"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestSlowReaderGivesDeletedSegmentsBack: a client may take its time with what is there, but only as long as
// it may stall with what has been deleted, whatever else is sent before that.
func TestSlowReaderGivesDeletedSegmentsBack(t *testing.T) {
	b := requesttest.New(t, vfs.NewMem())
	var sent fetch.Frame
	for _, topic := range []string{"kept", "deleted"} {
		b.CreateTopic(topic, 1, nil)
		b.Append(topic, 0, "v")
		region, err := b.Replica(topic, 0).View().Read(0, 1<<20, true)
		if err != nil {
			t.Fatal(err)
		}
		defer region.Release()
		sent.Splices = append(sent.Splices, fetch.Splice{Region: region})
	}
	ours, theirs := net.Pipe()
	defer theirs.Close()
	metrics := NewMetrics(prometheus.NewRegistry(), fetch.NewSessions(0, 1), kit.NewBudget(1))
	f := flush{writer: newWriter(ours, time.Minute, &Shared{Metrics: metrics}), replies: []reply{{Frame: sent}}}
	long := time.Now().Add(-time.Hour)
	if f.gone = long; f.checkPinned() != nil {
		t.Fatal("segments that are there are cut off")
	}
	if err := b.Replica("deleted", 0).Log().Delete(); err != nil {
		t.Fatal(err)
	}
	f.nextCheck = long
	if err := f.checkPinned(); err != nil {
		t.Fatalf("no time is left to read what has just been deleted: %v", err)
	}
	f.nextCheck = long
	if f.gone = long; f.checkPinned() == nil {
		t.Fatal("a client keeps a deleted segment for an hour")
	}
}
