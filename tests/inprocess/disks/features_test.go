package disks

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

func withAdminAPI(n *testcluster.Node) {
	n.Config.Bind.Metrics, n.Config.Admin.APIKey = n.Hostname+":8080", "the-key-of-these-tests"
}

// fetchPage returns the body of a route of a node's admin API.
func (c *cluster) fetchPage(n *testcluster.Node, method, route string) []byte {
	c.t.Helper()
	request, err := http.NewRequestWithContext(c.ctx, method, "http://"+n.Config.Bind.Metrics+route, nil)
	c.must(err)
	request.Close = true
	request.Header.Set(admin.APIKeyHeader, n.Config.Admin.APIKey)
	request.Header.Set("Content-Type", "application/json")
	response, err := c.HTTPClient().Do(request)
	c.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if c.must(err); response.StatusCode != http.StatusOK {
		c.t.Fatalf("%s %s: %s: %s", method, route, response.Status, body)
	}
	return body
}

func (c *cluster) nodeStatus(n *testcluster.Node) (status admin.Status) {
	c.t.Helper()
	c.must(json.Unmarshal(c.fetchPage(n, http.MethodGet, "/admin/status"), &status))
	return status
}

// series returns the values of a node's metrics, by their names with labels.
func (c *cluster) series(n *testcluster.Node) map[string]float64 {
	values := map[string]float64{}
	for line := range strings.Lines(string(c.fetchPage(n, http.MethodGet, "/metrics"))) {
		if name, value, _ := strings.Cut(strings.TrimSpace(line), " "); name != "#" {
			values[name], _ = strconv.ParseFloat(value, 64)
		}
	}
	return values
}

func TestAFullDiskRefusesOnlyItsOwnPartitions(t *testing.T) {
	for _, full := range []string{"/disk1", "/disk2"} {
		t.Run(full[1:], func(t *testing.T) { testFullDisk(t, full) })
	}
}

func testFullDisk(t *testing.T, full string) {
	const size = 8 << 30
	volume := vfs.NewMem()
	volume.SetCapacity(size)
	run(t, 1, func(n *testcluster.Node) {
		withAdminAPI(n)
		n.Disk.SetCapacity(size)
		n.FS, n.Config.Storage.ReserveBytes = vfs.Mount(n.Disk, full, volume), 1<<30
	}, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 8)
		c.produce("orders", 2)
		if got := c.nodeStatus(n).Disk.TotalBytes; got != 2*size {
			t.Errorf("three directories on two file systems of %d bytes count as %d bytes", size, got)
		}
		volume.SetCapacity(900 << 20)
		time.Sleep(5 * time.Second)
		client := c.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite(),
			kgo.RecordRetries(1))
		refused := 0
		for partition := range int32(8) {
			value := valueOf("orders", partition, 2)
			record := &kgo.Record{Topic: "orders", Partition: partition, Value: []byte(value)}
			if err := client.ProduceSync(c.ctx, record).FirstErr(); errors.Is(err, kerr.KafkaStorageError) {
				refused++
			} else {
				c.must(err)
				c.ends["orders"][partition]++
			}
		}
		status, series := c.nodeStatus(n), c.series(n)
		if !status.Ready || len(status.Problems) != 1 || !strings.Contains(status.Problems[0], full) {
			t.Errorf("ready is %v, and the problems are %q", status.Ready, status.Problems)
		}
		for _, dir := range status.Disks {
			if dir.Path == full && (refused != dir.Replicas || refused == 0) {
				t.Errorf("%d partitions refuse records, and %d are on the full disk", refused, dir.Replicas)
			}
			flag := series[`chronik_dir_full{dir="`+dir.Path+`"}`]
			if (dir.State == admin.DirFull) != (dir.Path == full) || (flag == 1) != (dir.Path == full) {
				t.Errorf("%s is %s, and its metric is %v", dir.Path, dir.State, flag)
			}
		}
		if series["chronik_disk_full"] != 1 || series["chronik_disk_free_bytes"] > 900<<20 {
			t.Errorf("the node's metrics miss the full disk: %v bytes are free", series["chronik_disk_free_bytes"])
		}
		volume.SetCapacity(size)
		time.Sleep(5 * time.Second)
		c.produce("orders", 1)
		c.checkRecords("orders")
		if problems := c.nodeStatus(n).Problems; len(problems) > 0 {
			t.Errorf("the problems %q remain", problems)
		}
	})
}

func TestMetricsAndStatusCoverAllShards(t *testing.T) {
	run(t, 1, func(n *testcluster.Node) { withAdminAPI(n); twoShards(n) }, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 11)
		c.produce("orders", 5)
		for _, stray := range []string{"/disk1/topics/a-0.1-stray", "/disk3/shard-1/topics/b-0.1-stray"} {
			c.must(n.Disk.MkdirAll(stray))
		}
		time.Sleep(5 * time.Second)
		status, series := c.nodeStatus(n), c.series(n)
		var replicas, written, syncs float64
		for _, dir := range status.Disks {
			label := `{dir="` + dir.Path + `"}`
			if dir.Shards != 2 || dir.ReplicaBytes == 0 || series["chronik_dir_wal_bytes_total"+label] == 0 {
				t.Errorf("got %+v, with %v bytes written", dir, series["chronik_dir_wal_bytes_total"+label])
			}
			replicas += series["chronik_dir_replicas"+label]
			written += series["chronik_dir_wal_bytes_total"+label]
			syncs += series["chronik_dir_wal_sync_seconds_count"+label]
		}
		if replicas != 11 || written != series["chronik_wal_bytes_total"] || syncs == 0 ||
			syncs != series["chronik_wal_sync_seconds_count"] || series["chronik_wal_files"] < 6 || status.Strays != 2 {
			t.Errorf("the disks have %v replicas, %v bytes, %v syncs and %d strays; the node has %v",
				replicas, written, syncs, status.Strays, series)
		}
	})
}

func TestAScrubFindsAndRepairsDamageOnEveryShard(t *testing.T) {
	run(t, 3, func(n *testcluster.Node) {
		withAdminAPI(n)
		twoShards(n)
		n.Config.Storage.SortAfter = time.Second
	}, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 11)
		c.produce("orders", 5)
		c.must(n.Stop()) // The checkpoints of a stop leave the batches to the shared log.
		c.must(n.Start())
		time.Sleep(3 * time.Second)
		var damaged []string
		for _, name := range slices.Concat(damage.Files(n.Disk, "/disk1"), damage.Files(n.Disk, "/disk3")) {
			content, err := vfs.ReadFile(n.Disk, name, 1<<30)
			if at := bytes.LastIndex(content, []byte("@4")); err == nil && at >= 0 &&
				bytes.Contains(content[max(at-10, 0):at], []byte("orders-")) {
				c.must(n.Disk.FlipBit(name, int64(at), 1))
				damaged = append(damaged, path.Dir(name))
			}
		}
		if len(damaged) < 4 {
			t.Fatalf("found records only in %v", damaged)
		}
		var asked, report admin.ScrubReport
		c.must(json.Unmarshal(c.fetchPage(n, http.MethodPost, "/admin/scrub"), &asked))
		time.Sleep(time.Minute)
		c.must(json.Unmarshal(c.fetchPage(n, http.MethodGet, "/admin/scrub"), &report))
		repaired := c.series(n)["chronik_damaged_ranges_repaired_total"]
		if report.Ended < asked.Pass || len(report.Problems) > 0 || report.LastPass.IsZero() || repaired < 4 {
			t.Errorf("asked for pass %d, and got %+v with %v repairs in %v", asked.Pass, report, repaired, damaged)
		}
		c.checkRecords("orders")
	})
}
