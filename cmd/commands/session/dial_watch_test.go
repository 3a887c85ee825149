package session

import (
	"context"
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

func TestATimeoutNamesTheAdvertisedAddressThatFailed(t *testing.T) {
	var watch dialWatch
	node := kgo.BrokerMetadata{NodeID: 2, Host: "kafka.example", Port: 9092}
	refused := &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	watch.OnBrokerConnect(node, 0, nil, refused)
	watch.OnBrokerConnect(kgo.BrokerMetadata{NodeID: -1, Host: "seed.example"}, 0, nil, refused)
	for _, timeout := range []error{context.DeadlineExceeded, kgo.ErrRecordTimeout} {
		got := ops.Explain(watch.explain(timeout))
		if !errors.Is(got, timeout) || !strings.Contains(got.Error(), "node 2 cannot be reached at kafka.example:9092") ||
			!strings.Contains(got.Error(), "advertise.kafka") {
			t.Errorf("got %v, want the address and the setting", got)
		}
	}
	for _, other := range []error{nil, kerr.TopicAlreadyExists} {
		if got := watch.explain(other); got != other {
			t.Errorf("got %v, want %v", got, other)
		}
	}
	watch.OnBrokerConnect(node, 0, nil, nil)
	if got := watch.explain(context.DeadlineExceeded); got != context.DeadlineExceeded {
		t.Errorf("after the node has answered: got %v", got)
	}
}
