package conn

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

// The client uses a minute's worth of its quota and sends its next request. The quota changes 10 s later.
func TestMutedConnectionFollowsAChangedQuota(t *testing.T) {
	everyID := quotas.Entity{ClientID: quotas.Default}
	for name, c := range map[string]struct {
		entity quotas.Entity
		rate   float64 // 0 removes the limit.
		want   time.Duration
	}{
		"raised far":            {everyID, 1e8, 10 * time.Second},
		"doubled":               {everyID, 2000, 34 * time.Second},
		"lowered":               {everyID, 10, 59 * time.Second},
		"removed":               {everyID, 0, 10 * time.Second},
		"overridden by user":    {quotas.Entity{User: quotas.Default}, 1000, 10 * time.Second},
		"raised for another id": {quotas.Entity{ClientID: quotas.Named("other")}, 1e8, 59 * time.Second},
	} {
		for k, large := range map[quotas.Key]kmsg.Request{
			quotas.ProducerByteRate: writing(60_000), quotas.ConsumerByteRate: reading(0),
		} {
			inVirtualTime(t, func(h *held) {
				h.Append("orders", 0, string(make([]byte, 60_000)))
				h.limitID(k, 1000)
				client, begun := h.connect("app"), time.Now()
				client.ask(large)
				time.AfterFunc(10*time.Second, func() {
					h.set.Store(h.set.Load().Without(c.entity, k).With(c.entity, k, c.rate))
					h.Env.Quotas.Refresh()
				})
				_, told := client.ask(&kmsg.ListOffsetsRequest{Version: 7})
				if took := time.Since(begun); took.Truncate(time.Second) != c.want || told > 0 {
					h.t.Errorf("%s, %s: answered after %v and told to wait %v, want %v and 0", name, k, took, told, c.want)
				}
			})
		}
	}
}
