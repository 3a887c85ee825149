package cluster

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/schemahistory"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

const registryVersions = 100_000

var registrySubjects = flag.Int("subjects", 10_000, "the number of subjects in BenchmarkLargeRegistry")

// BenchmarkLargeRegistry restarts a node whose registry has 100,000 distinct schemas. It reports the medians of:
//
//	ms-until-ready         from the broker's readiness until the newest id is served
//	ms-until-ready-1-core  the same with GOMAXPROCS=1, which also applies to the following figures
//	MiB-when-ready         the resident memory at that moment, less that of the node with the registry off
//	MiB-in-use             the same after a lookup by content and a lookup of every id. The node with the
//	                       registry off has served as many health checks, so both heaps include garbage
//	lookups/s              lookups by id over 16 connections
//	health-checks/s        GET /healthz in the same way, which shows the cost of HTTP alone
func BenchmarkLargeRegistry(b *testing.B) {
	c := newCluster(b, lab.Options{Nodes: 1})
	n, client, figures := c.Node(1), registryClient(b), map[string][]float64{}
	report := func(unit string, value float64) { figures[unit] = append(figures[unit], value) }
	restart := func(cores int) {
		n.Stop()
		n.Env = append(n.Env, fmt.Sprint("GOMAXPROCS=", cores))
		n.Start()
	}
	checkHealth := func() float64 { return getRate(b, n.HTTP, func(int) string { return "/healthz" }) }
	n.Start()
	fillRegistry(b, c)
	restart(1)
	offWhenReady := n.RSS()
	checkHealth()
	offInUse, url := n.RSS(), enableRegistry(b, n)
	load := func(cores int) float64 {
		restart(cores)
		begun := time.Now()
		c.Until(lab.Patience, "the registry is ready", func(ctx context.Context) error {
			return readSchema(ctx, client, url, schemahistory.GetByID, registryVersions) // It waits for the load.
		})
		return time.Since(begun).Seconds() * 1000
	}
	for b.Loop() {
		report("ms-until-ready", load(runtime.NumCPU()))
		report("ms-until-ready-1-core", load(1))
		report("MiB-when-ready", float64(n.RSS()-offWhenReady)/(1<<20))
		if err := readSchema(b.Context(), client, url, schemahistory.Lookup, 1); err != nil {
			b.Fatal(err)
		}
		report("lookups/s", getRate(b, strings.TrimPrefix(url, "http://"), func(id int) string {
			return fmt.Sprint("/schemas/ids/", id)
		}))
		report("MiB-in-use", float64(n.RSS()-offInUse)/(1<<20))
		report("health-checks/s", checkHealth())
	}
	for unit, values := range figures {
		slices.Sort(values)
		b.Logf("%s: %.0f", unit, values)
		b.ReportMetric(values[len(values)/2], unit)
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

// getRate requests the path of every id, and returns the responses per second. It writes to the connections
// itself, because http.Client needs more CPU time than the server and would leave that idle.
func getRate(b *testing.B, address string, path func(id int) string) float64 {
	const connections, stride = 16, 7919 // The stride is a prime, so it visits each id once.
	var readers errgroup.Group
	begun := time.Now()
	for first := range connections {
		readers.Go(func() error {
			conn, err := net.Dial("tcp", address)
			if err != nil {
				return err
			}
			defer conn.Close()
			buffered, err := bufio.NewReader(conn), conn.SetDeadline(begun.Add(10*time.Minute))
			for i := first; i < registryVersions && err == nil; i += connections {
				err = getOK(conn, buffered, path(i*stride%registryVersions+1))
			}
			return err
		})
	}
	if err := readers.Wait(); err != nil {
		b.Fatal(err)
	}
	return registryVersions / time.Since(begun).Seconds()
}

func getOK(w io.Writer, r *bufio.Reader, path string) error {
	if _, err := fmt.Fprintf(w, "GET %s HTTP/1.1\r\nHost: localhost\r\nUser-Agent: bench\r\n\r\n", path); err != nil {
		return err
	}
	response, err := http.ReadResponse(r, nil)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", path, response.Status)
	}
	return response.Body.Close() // It reads the rest of the body.
}
