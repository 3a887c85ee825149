package chroniktest

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/backoff"
)

// The kit sends its own requests to the root actors of the nodes. So they need no listener and no login, and
// the faults of Broker.On do not apply to them.

// requestTime bounds one such request, after which it is repeated, possibly at another node.
const requestTime = 2 * time.Second

// retryBackoff paces the attempts of Broker.retry.
var retryBackoff = backoff.Policy{Min: 5 * time.Millisecond, Max: 250 * time.Millisecond}

// ask is kit.Ask for the actors of any node. None of them has a dispatcher that the caller must drive.
func ask[R any](ctx context.Context, to kit.Address, build func(replyTo kit.Address) any) (R, error) {
	return kit.Ask[R](ctx, new(kit.System), to, build)
}

// askNode sends a request to the root actor of a node.
func askNode[R any](n *node, build func(replyTo kit.Address) any) (R, error) {
	ctx, cancel := context.WithTimeout(n.of.alive, requestTime)
	defer cancel()
	return ask[R](ctx, n.root(), build)
}

// request sends a Kafka request to a node.
func request[R kmsg.Response](n *node, version int16, body kmsg.Request) (R, error) {
	body.SetVersion(version)
	got, err := askNode[broker.Responded](n, func(replyTo kit.Address) any {
		return broker.Request{Body: body, ReplyTo: replyTo}
	})
	response, _ := got.Body.(R)
	return response, cmp.Or(err, got.Err)
}

// finalError ends Broker.retry at once.
type finalError struct{ error }

// retry calls attempt until it succeeds, and returns its last error if within passes first.
func (b *Broker) retry(within time.Duration, attempt func() error) error {
	for failures, deadline := 0, time.Now().Add(within); ; failures++ {
		err := attempt()
		if final, is := errors.AsType[finalError](err); is {
			return final.error
		}
		isOver := err == nil || !time.Now().Before(deadline)
		if isOver || backoff.Sleep(b.alive, retryBackoff.Pause(failures)) != nil {
			return err
		}
	}
}
