package mistakes

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
)

// serveCustomers runs a program that writes five records a second while the faults last. It returns the records
// that write has confirmed.
func serveCustomers(
	b *chroniktest.Broker, options []kgo.Opt, write func(context.Context, *kgo.Client, []byte, []byte) error,
) *chroniktest.Ledger {
	var confirmed chroniktest.Ledger
	var requests atomic.Int64
	b.Go("shop", func(p *chroniktest.Process) error {
		for client := p.Client(options...); b.UnderChaos() && p.Context().Err() == nil; {
			n := requests.Add(1)
			key, value := fmt.Append(nil, "customer-", n%5), fmt.Append(nil, n)
			if write(p.Context(), client, key, value) == nil && p.Context().Err() == nil {
				confirmed.Add(key, value)
			}
			time.Sleep(200 * time.Millisecond)
		}
		return nil
	}).Wait()
	return &confirmed
}

func TestEachPaymentIsStoredOnce(t *testing.T) {
	t.Parallel()
	chroniktest.Chaos(t, func(t *testing.T, b *chroniktest.Broker) {
		b.AssertExactlyOnce(serveCustomers(b, paymentOptions(), Pay), b.Stored("payments"))
	}, chroniktest.Topics(3, "payments"))
}

func TestNoConfirmedSignUpIsLost(t *testing.T) {
	t.Parallel()
	chroniktest.Chaos(t, func(t *testing.T, b *chroniktest.Broker) {
		b.AssertNoneLost(serveCustomers(b, nil, signUp), b.Stored("signups"))
	}, chroniktest.Topics(3, "signups"))
}
