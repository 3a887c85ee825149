package mistakes

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
)

var bill = BillCommittingFirst // the program under test

func TestNoOrderIsLost(t *testing.T) {
	chroniktest.Chaos(t, func(t *testing.T, b *chroniktest.Broker) {
		orders, billed := b.Feed("orders"), new(chroniktest.Ledger)
		b.Go("biller", func(p *chroniktest.Process) error {
			client := p.Client(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
			return bill(p.Context(), client, billed.Save)
		})
		b.AssertNoneLost(orders, billed)
	}, chroniktest.Topics(3, "orders"))
}
