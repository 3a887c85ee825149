package login

import (
	"context"
	"net/netip"
	"time"
)

// handshakeCost is the processor time that a TLS handshake and its connection count for. It is not measured,
// since a handshake waits for its client in between.
const handshakeCost = 2 * time.Millisecond

// AwaitHandshake waits until a client that has yet to log in may have its TLS handshake. It returns false if
// ctx ended before, or if too many wait.
//
// A handshake costs about as much as the check of a password and cannot be cut in slices, so those of
// strangers get no more than a share of the processors, like logins and beside them. Each counts in advance,
// and the caller calls repay, once, if the client has logged in or the handshake was never made. So only
// clients that do not know their password use the share up. While there are none, the others wait only for
// the logins that are under way.
//
// Who would wait too long is told by the mean of what handshakes have cost of late, less what was repaid.
// Their full cost would turn away a crowd of good clients from one address, whose line moves much faster.
func (b *Book) AwaitHandshake(ctx context.Context, from netip.Addr) (repay func(), ok bool) {
	q := b.options.Queue.handshakes
	count := func() {
		if pause := q.spend(handshakeCost); pause > 0 {
			q.note(handshakeCost) // the others hold up nobody, and the first of a crowd have yet to repay
		}
	}
	if !q.inTurn(ctx, from, count) {
		return nil, false
	}
	return func() {
		q.note(-handshakeCost)
		q.repay(handshakeCost)
	}, true
}
