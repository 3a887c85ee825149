package broker

import (
	"net"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
)

// TestClientsAreToldTheListenerTheyCameThrough for a node that is reached under different names from inside and outside.
func TestClientsAreToldTheListenerTheyCameThrough(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		node := embedded(t, memoryDisk(), network, "inside", func(o *Options) {
			o.Config.Listeners = []config.Listener{{Name: "outside", Bind: "proxy:9094", Advertise: "kafka.example:19094"}}
		})
		createTopic(t, node, "orders")
		for through, want := range map[string]string{node.Addr(): node.Addr(), "proxy:9094": "kafka.example:19094"} {
			client, err := kgo.NewClient(kgo.SeedBrokers(through), kgo.Dialer(network.DialContext))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			check := func(request kmsg.Request, addressIn func(kmsg.Response) (string, int32)) {
				t.Helper()
				response, err := client.SeedBrokers()[0].Request(bounded(t), request)
				if err != nil {
					t.Fatal(err)
				}
				host, port := addressIn(response)
				if got := net.JoinHostPort(host, strconv.Itoa(int(port))); got != want {
					t.Errorf("through %s: %T names %s, want %s", through, response, got, want)
				}
			}
			check(kmsg.NewPtrMetadataRequest(), func(r kmsg.Response) (string, int32) {
				broker := r.(*kmsg.MetadataResponse).Brokers[0]
				return broker.Host, broker.Port
			})
			check(kmsg.NewPtrDescribeClusterRequest(), func(r kmsg.Response) (string, int32) {
				broker := r.(*kmsg.DescribeClusterResponse).Brokers[0]
				return broker.Host, broker.Port
			})
		}
		stopNode(t, node)
	})
}
