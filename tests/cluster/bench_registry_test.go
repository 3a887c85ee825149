package cluster

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/tests/cluster/lab"
	"github.com/chronik-go/chronik/tests/schemahistory"
	"github.com/chronik-go/chronik/tests/topics"
)

const registryVersions = 100_000

var registrySubjects = flag.Int("subjects", 10_000, "the number of subjects in BenchmarkLargeRegistry")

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
	b.ReportMetric(0, "ns/op")
}

func orderSubject(id int) string { return fmt.Sprintf("shop.orders-%d-value", id%*registrySubjects) }

// orderSchema returns a schema of about 500 bytes. Of ten successive versions, each has one more field.
func orderSchema(id int) string {
	text := fmt.Sprintf(`{"type":"record","name":"Order%d","namespace":"com.example.shop","fields":[`+
		`{"name":"id","type":"string"},{"name":"customer","type":"string"},`+
		`{"name":"created","type":{"type":"long","logicalType":"timestamp-millis"}}`, id%(registryVersions/10))
	for field := range (id - 1) / (registryVersions / 10) {
		text += fmt.Sprintf(`,{"name":"note%d","type":["null","string"],"default":null}`, field)
	}
	return text + "]}"
}

// fillRegistry produces the versions to _schemas.
func fillRegistry(b *testing.B, c *lab.Cluster) {
	c.CreateWith(func(ctx context.Context, client *kgo.Client) error {
		return topics.CreateReplicated(ctx, client, schemasTopic, 1, 1, map[string]string{"cleanup.policy": "compact"})
	})
	var records []*kgo.Record
	for id := 1; id <= registryVersions; id++ {
		version := fmt.Sprintf(`"subject":%q,"version":%d`, orderSubject(id), (id-1)/(*registrySubjects)+1)
		records = append(records, &kgo.Record{
			Key:   fmt.Appendf(nil, `{"keytype":"SCHEMA",%s,"magic":1}`, version),
			Value: fmt.Appendf(nil, `{%s,"id":%d,"schema":%q,"deleted":false}`, version, id, orderSchema(id)),
		})
	}
	for sameSize := range slices.Chunk(records, registryVersions/10) {
		produceSingly(b, c, sameSize)
	}
}

// produceSingly gives each record a batch of its own, as a registration does: two exceed the producer's limit.
func produceSingly(b *testing.B, c *lab.Cluster, records []*kgo.Record) {
	client := c.Client(c.Node(1), kgo.DefaultProduceTopic(schemasTopic), kgo.DisableIdempotentWrite(),
		kgo.MaxProduceRequestsInflightPerBroker(64), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerBatchMaxBytes(int32(2*(len(records[0].Key)+len(records[0].Value)))))
	defer client.Close()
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
