package imports

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// silenceLimit is how long the source may leave requests unanswered. That is noticed when a request times
	// out, which takes up to 25 seconds more. Kafka replaces a leader that hangs within 18 seconds.
	silenceLimit = 30 * time.Second
	// silenceGap is the longest pause between two timeouts of one silence.
	silenceGap = 20 * time.Second
)

// errSilent ends an import whose source accepts connections and does not answer.
var errSilent = errors.New("the source does not answer")

// silenceWatch is a hook of the source's client that ends the import when requests keep timing out. Without
// it the timeouts of all steps, topics and retries would add up.
type silenceWatch struct {
	abort context.CancelCauseFunc

	mu       sync.Mutex
	silences map[silenceScope]silence
}

// silenceScope is one kind of request to one broker. The zero value stands for all requests to all brokers.
type silenceScope struct {
	address, request string
}

// silence is a series of timeouts without an answer in between.
type silence struct{ first, last time.Time }

// OnBrokerConnect implements kgo.HookBrokerConnect. Its error includes that of the TLS handshake.
func (w *silenceWatch) OnBrokerConnect(broker kgo.BrokerMetadata, took time.Duration, _ net.Conn, err error) {
	w.observe(broker, "a new connection", took, err)
}

// OnBrokerRead implements kgo.HookBrokerRead.
func (w *silenceWatch) OnBrokerRead(
	broker kgo.BrokerMetadata, key int16, _ int, _, took time.Duration, err error,
) {
	w.observe(broker, kmsg.NameForKey(key), took, err)
}

func (w *silenceWatch) observe(broker kgo.BrokerMetadata, request string, took time.Duration, err error) {
	if failure, is := errors.AsType[net.Error](err); err != nil && !(is && failure.Timeout()) {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	now, address := time.Now(), net.JoinHostPort(broker.Host, fmt.Sprint(broker.Port))
	for _, scope := range []silenceScope{{address, request}, {}} {
		if err == nil {
			delete(w.silences, scope)
			continue
		}
		series, began := w.silences[scope], now.Add(-took)
		if began.Sub(series.last) > silenceGap {
			series.first = began
		}
		series.last = now
		if w.silences[scope] = series; now.Sub(series.first) >= silenceLimit {
			w.abort(fmt.Errorf("%w: %s has not responded to %s, after %s of timeouts",
				errSilent, address, request, now.Sub(series.first).Round(time.Second)))
		}
	}
}
