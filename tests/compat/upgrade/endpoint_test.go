package upgrade

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/lab"
)

// endpoint says how to reach one node, which is a process of an older version or runs in this process. The same
// code therefore asks both versions.
type endpoint struct {
	dial                        func(ctx context.Context, network, address string) (net.Conn, error)
	kafka, sasl, http, registry string // the addresses of its listeners
}

// connect returns a client that does not log in, and so is a super user.
func (e endpoint) connect(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(slices.Concat([]kgo.Opt{
		kgo.SeedBrokers(e.kafka), kgo.Dialer(e.dial), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(100 * time.Millisecond), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()),
	}, options)...)
}

// RoundTrip sends a request to the HTTP listener of the node.
func (e endpoint) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	request.URL.Host, request.Host = e.http, e.http
	request.Header.Set(admin.APIKeyHeader, lab.APIKey)
	return (&http.Transport{DialContext: e.dial, DisableKeepAlives: true}).RoundTrip(request)
}

// ask sends a request to one node and returns its response.
func ask[Response kmsg.Response](
	ctx context.Context, client *kgo.Client, nodeID int32, request kmsg.Request,
) (Response, error) {
	response, err := client.Broker(int(nodeID)).Request(ctx, request)
	typed, _ := response.(Response) // After an error there is no response.
	return typed, err
}

// askCoordinator sends a request to the coordinator of a group. The client does not route the requests of all
// kinds of groups by itself.
func askCoordinator[Response kmsg.Response](
	ctx context.Context, client *kgo.Client, group string, request kmsg.Request,
) (none Response, err error) {
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.CoordinatorKeys = []string{group}
	found, err := find.RequestWith(ctx, client)
	if err != nil {
		return none, err
	}
	if len(found.Coordinators) != 1 {
		return none, errors.New("FindCoordinator names no coordinator")
	}
	if err := kerr.ErrorForCode(found.Coordinators[0].ErrorCode); err != nil {
		return none, err
	}
	return ask[Response](ctx, client, found.Coordinators[0].NodeID, request)
}
