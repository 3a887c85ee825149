package login

import (
	"context"
	"net/netip"
	"time"
)

// handshakeCost is the CPU time that is charged for a TLS handshake and its connection. It is an estimate,
// because a handshake includes waits for the client.
const handshakeCost = 2 * time.Millisecond

// AwaitHandshake rate-limits TLS handshakes on a SASL listener. It blocks until a client from the given
// address may begin its handshake. It returns false if ctx ends first or too many clients are waiting.
//
// A handshake costs about as much as a password check and cannot be time-sliced, so handshakes have a CPU
// budget of their own, as large as that for SASL. Each is charged in advance. The caller calls refund once
// if the client then authenticates, or if the handshake never took place. Only clients that fail to
// authenticate therefore use up the budget. Without such clients, a handshake waits only for the
// authentications in progress.
//
// The expected wait, by which clients are rejected early, uses the recent mean cost after refunds. The full
// cost would reject a burst of valid clients from one address, whose queue moves much faster.
func (a *Authenticator) AwaitHandshake(ctx context.Context, from netip.Addr) (refund func(), ok bool) {
	q := a.options.Queue.handshakes
	count := func() {
		if pause := q.spend(handshakeCost); pause > 0 {
			// Count only handshakes that delay others: the first clients of a burst have not had their
			// refunds yet.
			q.observe(handshakeCost)
		}
	}
	if !q.inTurn(ctx, from, count) {
		return nil, false
	}
	return func() {
		q.observe(-handshakeCost)
		q.refund(handshakeCost)
	}, true
}
