package conn

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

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

func TestAReplyThatHasWaitedIsVerifiedAgain(t *testing.T) {
	for _, size := range []int{1, 2 * writeStep} {
		disk := vfs.NewMem()
		b := requesttest.New(t, disk)
		b.CreateTopic("orders", 1, nil)
		b.Append("orders", 0, strings.Repeat("v", size))
		ours, theirs := net.Pipe()
		defer theirs.Close()
		go io.Copy(io.Discard, theirs)
		metrics := NewMetrics(prometheus.NewRegistry(), fetch.NewSessions(0, 1), kit.NewBudget(1))
		w := newWriter(ours, kittest.Deadline, &Shared{Metrics: metrics})
		for _, want := range []error{nil, errReadSegment} {
			region, err := b.Replica("orders", 0).View().Read(0, 1<<20, true)
			if err == nil && want != nil {
				err = disk.FlipBit(region.Segment.Name(), region.Length-2, 0)
			}
			if err != nil {
				t.Fatal(err)
			}
			frame := fetch.Frame{Splices: []fetch.Splice{{Region: region}}}
			if err := w.write([]reply{{Frame: frame, verified: time.Now().Add(-time.Minute)}}); !errors.Is(err, want) {
				t.Errorf("%d bytes: got %v, want %v", size, err, want)
			}
		}
	}
}
