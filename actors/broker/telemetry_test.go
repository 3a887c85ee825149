package broker

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	otlp "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// TestClientsReportWhatTheyAreAskedFor configures a subscription and lets franz-go produce: it reports by itself, the
// node adds that up, and the collector learns who it was.
func TestClientsReportWhatTheyAreAskedFor(t *testing.T) {
	reports := make(chan *otlp.MetricsData, 100)
	collector := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "Bearer a" {
			t.Errorf("got the header %q", got)
		}
		body, _ := io.ReadAll(r.Body)
		report := &otlp.MetricsData{}
		if err := proto.Unmarshal(body, report); err != nil {
			t.Error(err)
		}
		reports <- report
	}))
	defer collector.Close()
	network, registry := memnet.New(), prometheus.NewRegistry()
	node := embedded(t, memoryDisk(), network, "here", func(o *Options) {
		o.Metrics, o.Config.ClientMetrics.Endpoint = registry, collector.URL
		o.Config.ClientMetrics.Headers = "Authorization=Bearer%20a"
		o.Config.ClientMetrics.CA = authority.File(t, t.TempDir(), "ca.pem",
			pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: collector.Certificate().Raw}))
	})
	defer stopNode(t, node)
	ctx := bounded(t)

	all, often := "org.apache.kafka.producer.", "1000"
	alter := &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeClientMetrics, ResourceName: "producers",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "metrics", Value: &all}, {Name: "interval.ms", Value: &often}},
	}}}
	requestOf(t, node, alter, func(r *kmsg.IncrementalAlterConfigsResponse) int16 { return r.Resources[0].ErrorCode })
	client, err := kgo.NewClient(kgo.SeedBrokers(node.Addr()), kgo.Dialer(network.DialContext), kgo.ClientID("billing"),
		kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	eventually(ctx, t, "a report", func() bool {
		if err := client.ProduceSync(ctx, kgo.StringRecord("x")).FirstErr(); err != nil {
			t.Fatal(err)
		}
		return len(reports) > 0
	})
	attributes := map[string]string{}
	for _, one := range (<-reports).ResourceMetrics[0].Resource.Attributes {
		attributes[one.Key] = one.Value.GetStringValue()
	}
	if attributes["client_id"] != "billing" || attributes["client_software_name"] != "kgo" || attributes["principal"] != "User:ANONYMOUS" {
		t.Errorf("got %v", attributes)
	}
	if !shown(t, registry, "chronik_client_measurements") {
		t.Error("the metrics do not have what was measured")
	}
}
