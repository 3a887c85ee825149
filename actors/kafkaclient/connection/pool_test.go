//test:race

package connection_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/connection"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/protocol"
)

func TestUnsupportedRequestFailsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t)
		pool := connection.NewPool(func(context.Context) (connection.Endpoint, error) {
			return connection.Endpoint{Seeds: b.Addrs(), Dial: b.Dial}, nil
		})
		defer pool.Close()
		send := func(request kmsg.Request) <-chan error {
			result := make(chan error, 1)
			pool.Send(kafkaclient.Call{Request: request, Timeout: time.Second}, func(_ kmsg.Response, err error) { result <- err })
			return result
		}
		before := send(kmsg.NewPtrMetadataRequest())
		unsupported := send(kmsg.NewPtrLeaderAndISRRequest())
		after := send(kmsg.NewPtrMetadataRequest())
		if err := <-unsupported; protocol.CodeOf(err) != protocol.UnsupportedVersion {
			t.Errorf("got %v, want UNSUPPORTED_VERSION", err)
		}
		if before, after := <-before, <-after; before != nil || after != nil {
			t.Errorf("the other requests got %v and %v", before, after)
		}
	})
}
