package broker_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/chroniktest"
)

// The quota is raised at another node, so only the new metadata can wake the muted connection.
func TestRaisedQuotaUnmutesConnectionsOfOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(2))
		admin, app := dialRaw(t, b, "node-1:9092"), dialRaw(t, b, "node-2:9092")
		limit := func(rate float64) {
			admin.request(&kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
				Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: new("app")}},
				Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "controller_mutation_rate", Value: rate}},
			}}})
		}
		limit(0.01)
		time.Sleep(time.Second)
		if got := app.request(topicCreation("orders", 3)).(*kmsg.CreateTopicsResponse); got.ThrottleMillis < 200_000 {
			t.Fatalf("got %+v, want a throttle time of minutes", got)
		}
		begun, raised := time.Now(), make(chan struct{})
		time.AfterFunc(10*time.Second, func() {
			defer close(raised)
			limit(100)
		})
		got := app.request(topicCreation("invoices", 1)).(*kmsg.CreateTopicsResponse)
		if took := time.Since(begun); took < 10*time.Second || took > 12*time.Second || got.ThrottleMillis != 0 {
			t.Errorf("got %+v after %v, want no throttle time after 10s", got, took)
		}
		<-raised
	})
}
