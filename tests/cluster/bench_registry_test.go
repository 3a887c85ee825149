package cluster

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/tests/cluster/lab"
	"github.com/chronik-go/chronik/tests/schemahistory"
	"github.com/chronik-go/chronik/tests/topics"
)

const registryVersions, registrySubjects = 100_000, 10_000

// BenchmarkLargeRegistry restarts a node with GOMAXPROCS=1 whose registry has 100,000 distinct schemas. It
// reports:
//
//	ms-until-ready      from the broker's readiness until the newest id is served
//	cpu-ms-until-ready  the server's CPU time in that interval
//	MiB-when-ready      the resident memory at that moment, less that of the same node with the registry off
//	MiB-in-use          the same after a lookup by content and a lookup of every id. The node with the
//	                    registry off has served as many health checks, so both heaps include garbage
//	lookups/cpu-s       lookups by id over 16 connections, per second of the server's CPU time
func BenchmarkLargeRegistry(b *testing.B) {
	c := newCluster(b, lab.Options{Nodes: 1, Env: []string{"GOMAXPROCS=1"}})
	n, client := c.Node(1), registryClient(b)
	n.Start()
	fillRegistry(b, c)
	n.Stop()
	n.Start()
	offWhenReady, offCPU := n.RSS(), n.CPU()
	forEachID(b, func(int) error { return checkHealth(client, n) })
	offInUse, url := n.RSS(), enableRegistry(b, n)
	b.Logf("with the registry off: %d MiB when ready, %d MiB in use, %.0f health checks/cpu-s",
		offWhenReady>>20, offInUse>>20, registryVersions/(n.CPU()-offCPU).Seconds())
	sums := map[string]float64{}
	for b.Loop() {
		n.Stop()
		n.Start()
		begun, before := time.Now(), n.CPU()
		c.Until(lab.Patience, "the registry is ready", func(ctx context.Context) error {
			return readSchema(ctx, client, url, schemahistory.GetByID, registryVersions) // It waits for the load.
		})
		sums["ms-until-ready"] += time.Since(begun).Seconds() * 1000
		sums["cpu-ms-until-ready"] += (n.CPU() - before).Seconds() * 1000
		sums["MiB-when-ready"] += float64(n.RSS()-offWhenReady) / (1 << 20)
		if err := readSchema(b.Context(), client, url, schemahistory.Lookup, 1); err != nil {
			b.Fatal(err)
		}
		before = n.CPU()
		forEachID(b, func(id int) error { return readSchema(b.Context(), client, url, schemahistory.GetByID, id) })
		sums["lookups/cpu-s"] += registryVersions / (n.CPU() - before).Seconds()
		sums["MiB-in-use"] += float64(n.RSS()-offInUse) / (1 << 20)
	}
	for unit, sum := range sums {
		b.ReportMetric(sum/float64(b.N), unit)
	}
	b.ReportMetric(float64(len(orderSchema(1))), "bytes/schema")
	b.ReportMetric(0, "ns/op")
}

func orderSubject(id int) string { return fmt.Sprintf("shop.orders-%d-value", id%registrySubjects) }

func orderSchema(id int) string {
	return fmt.Sprintf(`{"type":"record","name":"Order","namespace":"com.example.shop","fields":[`+
		`{"name":"id","type":"string"},{"name":"customer","type":"string"},`+
		`{"name":"created","type":{"type":"long","logicalType":"timestamp-millis"}},`+
		`{"name":"status","type":{"type":"enum","name":"Status","symbols":["OPEN","PAID","SHIPPED"]}},`+
		`{"name":"items","type":{"type":"array","items":"string"}},`+
		`{"name":"total","type":"double","doc":"The price with all taxes"},`+
		`{"name":"note%06d","type":["null","string"],"default":null}]}`, id)
}

// fillRegistry produces the versions to _schemas. Like a registration, each has a batch of its own, because
// two records exceed the producer's limit.
func fillRegistry(b *testing.B, c *lab.Cluster) {
	c.CreateWith(func(ctx context.Context, client *kgo.Client) error {
		return topics.CreateReplicated(ctx, client, schemasTopic, 1, 1, map[string]string{"cleanup.policy": "compact"})
	})
	client := c.Client(c.Node(1), kgo.DefaultProduceTopic(schemasTopic), kgo.DisableIdempotentWrite(),
		kgo.MaxProduceRequestsInflightPerBroker(64), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerBatchMaxBytes(int32(2*len(orderSchema(1)))))
	defer client.Close()
	var records []*kgo.Record
	for id := 1; id <= registryVersions; id++ {
		version := fmt.Sprintf(`"subject":%q,"version":%d`, orderSubject(id), (id-1)/registrySubjects+1)
		records = append(records, &kgo.Record{
			Key:   fmt.Appendf(nil, `{"keytype":"SCHEMA",%s,"magic":1}`, version),
			Value: fmt.Appendf(nil, `{%s,"id":%d,"schema":%q,"deleted":false}`, version, id, orderSchema(id)),
		})
	}
	ctx, cancel := context.WithTimeout(b.Context(), 10*time.Minute)
	defer cancel()
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		b.Fatal(err)
	}
}

func readSchema(ctx context.Context, client *http.Client, url string, how schemahistory.Operation, id int) error {
	request := schemahistory.Request{Operation: how, ID: id, Subject: orderSubject(id), Schema: orderSchema(id)}
	response, err := request.Send(ctx, client, url)
	if err == nil && response.Schema != request.Schema {
		return lab.Permanent(fmt.Errorf("id %d: got %+v, want %s", id, response, request.Schema))
	}
	return err
}

func checkHealth(client *http.Client, n *lab.Node) error {
	response, err := client.Head("http://" + n.HTTP + "/healthz")
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func forEachID(b *testing.B, request func(id int) error) {
	const connections, stride = 16, 7919 // The stride is a prime, so it visits each id once.
	var readers errgroup.Group
	for first := range connections {
		readers.Go(func() (err error) {
			for i := first; i < registryVersions && err == nil; i += connections {
				err = request(i*stride%registryVersions + 1)
			}
			return err
		})
	}
	if err := readers.Wait(); err != nil {
		b.Fatal(err)
	}
}
