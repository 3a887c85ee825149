package chroniktest_test

import (
	"context"
	"fmt"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
)

// With -v, this test logs the figures of the manual. It is no benchmark, because synctest needs a testing.T.
// The CPU time is that of the process, so the test is not parallel.
func TestCostOfAnIdleVirtualHour(t *testing.T) {
	if testing.Short() {
		t.Skip("takes several CPU seconds")
	}
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint("nodes=", nodes), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := chroniktest.Start(t, chroniktest.Nodes(nodes), chroniktest.Topics(3, "orders"))
				before := processCPUTime(t)
				time.Sleep(time.Hour)
				t.Logf("%.2f CPU seconds", (processCPUTime(t) - before).Seconds())

				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				if err := b.Client(t).ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
					t.Errorf("got %v after an idle hour", err)
				}
			})
		})
	}
}

func processCPUTime(t *testing.T) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
