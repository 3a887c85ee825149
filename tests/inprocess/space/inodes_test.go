package space

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

const (
	fewInodes      = 600
	widePartitions = 300 // Each takes four inodes once it is sorted.
)

func (n *node) freeInodes() int64 {
	space, err := n.Disk.Free("/")
	n.must(err)
	return space.FreeInodes
}

// limitInodes restarts the node, since the WAL asks only once whether its disk has a limit.
func (n *node) limitInodes() {
	n.Disk.SetInodes(fewInodes)
	n.restart(false)
}

// takeEveryByte plays another program that also takes whatever is freed.
func (n *node) takeEveryByte() { n.Disk.SetCapacity(fileBytes) }

// takeInodes plays another program that takes the last inode.
func (n *node) takeInodes() {
	n.Disk.SetInodes(1 << 30)
	n.Disk.SetInodes(1<<30 - n.freeInodes())
}

func (n *node) get(path string, into any) {
	request, err := http.NewRequestWithContext(n.ctx, http.MethodGet, "http://"+n.Config.Bind.Metrics+path, nil)
	n.must(err)
	request.Header.Set(admin.APIKeyHeader, n.Config.Admin.APIKey)
	response, err := n.cluster.HTTPClient().Do(request)
	n.must(err)
	defer response.Body.Close()
	n.must(json.NewDecoder(response.Body).Decode(into))
}

func (n *node) status() (status admin.Status) {
	n.get("/admin/status", &status)
	return status
}

func (n *node) events() (report events.Report) {
	n.get("/admin/events", &report)
	return report
}

// produceWide appends a small batch to each partition of the topic "wide".
func (c *cluster) produceWide(client *kgo.Client) error {
	var records []*kgo.Record
	for partition := range int32(widePartitions) {
		records = append(records, &kgo.Record{Topic: "wide", Partition: partition, Value: []byte("x")})
	}
	return client.ProduceSync(c.ctx, records...).FirstErr()
}

func (c *cluster) restart(kill bool) {
	n := c.nodes[0]
	if !kill {
		c.must(n.Stop())
	}
	c.must(n.Kill())
	n.start()
}

// Each WAL file has batches of all partitions of "wide", so none is freed without files for all of them.
func TestSortingLeavesInodesForTheLog(t *testing.T) {
	for name, change := range map[string]func(*config.Storage){
		"one directory": nil, "wal_dir": func(s *config.Storage) { s.WALDir = "/fast" },
	} {
		t.Run(name, func(t *testing.T) {
			run(t, []int64{smallDisk}, change, func(t *testing.T, c *cluster) {
				n := c.nodes[0]
				n.limitInodes()
				c.create("busy", time.Second)
				c.create("long", year)
				c.must(topics.Create(c.ctx, c.client, "wide", widePartitions, nil))
				time.Sleep(2 * time.Second)
				wide := c.newClient(kgo.RecordRetries(0), kgo.DisableIdempotentWrite(),
					kgo.RecordPartitioner(kgo.ManualPartitioner()))
				var err error
				for round := 0; err == nil && round < 200; round++ {
					if err = c.produceWide(wide); err == nil {
						err = c.produce(20, large, "busy")
					}
					time.Sleep(3 * time.Second)
				}
				if !errors.Is(err, kerr.KafkaStorageError) {
					t.Fatalf("got %v, want KAFKA_STORAGE_ERROR", err)
				}
				for _, kill := range []bool{true, false} {
					time.Sleep(time.Minute)
					if s := n.status(); !strings.Contains(s.NotReady, "inodes") || !s.Disk.LacksInodes || s.Offline > 0 {
						t.Fatalf("got %q, %+v and %d offline replicas", s.NotReady, s.Disk, s.Offline)
					}
					if free := n.metric("chronik_dir_free_inodes"); free < fewInodes/16 || free != n.freeInodes() {
						t.Fatalf("the metric has %d free inodes, and the disk %d", free, n.freeInodes())
					}
					c.restart(kill)
				}
				c.must(topics.Delete(c.ctx, c.client, "wide"))
				c.awaitRecovery()
			})
		})
	}
}

func TestADiskWithoutAFreeInodeRecoversAfterRestarts(t *testing.T) {
	run(t, []int64{largeDisk}, nil, func(t *testing.T, c *cluster) {
		n := c.nodes[0]
		n.limitInodes()
		c.create("short", year)
		c.create("long", year)
		c.must(c.produce(600, large, "short"))
		c.must(c.produce(10, large, "long"))
		n.takeInodes()
		c.fill("short", "long")
		for i := range 8 {
			c.restart(i != 3)
			n.takeInodes()
			time.Sleep(time.Duration(i) * time.Second)
		}
		c.checkRecords("short", large)
		c.must(topics.Delete(c.ctx, c.client, "short"))
		c.awaitRecovery()
	})
}

func TestTheEventsOfAFullDiskSurviveOrLeaveAGap(t *testing.T) {
	for name, test := range map[string]struct {
		fill    func(*node)
		relieve bool // before the node is killed
		survive bool
	}{
		"in the reserve":       {fill: func(n *node) { n.fill("long") }, survive: true},
		"no byte":              {fill: (*node).takeEveryByte},
		"no inode":             {fill: (*node).takeInodes},
		"no inode for a while": {fill: (*node).takeInodes, relieve: true, survive: true},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, []int64{smallDisk}, nil, func(t *testing.T, c *cluster) {
				n := c.nodes[0]
				relieve := func() {
					n.Disk.SetInodes(0)
					n.Disk.SetCapacity(largeDisk)
					time.Sleep(time.Minute)
				}
				c.create("long", year)
				c.create("doomed", year)
				time.Sleep(time.Minute)
				test.fill(n)
				time.Sleep(time.Minute)
				c.must(topics.Delete(c.ctx, c.client, "doomed"))
				if time.Sleep(time.Minute); test.relieve {
					relieve()
				}
				c.must(n.Kill())
				n.Disk.SetCapacity(smallDisk)
				n.start()
				relieve()
				c.restart(false)
				report := n.events()
				text := fmt.Sprint(report.Events)
				if survived := strings.Contains(text, "disk-full") && strings.Contains(text, "deleted"); test.survive {
					if !survived || len(report.Gaps) > 0 {
						t.Errorf("got %+v, want all events", report)
					}
				} else if !strings.Contains(fmt.Sprint(report.Gaps), "could not write some events") {
					t.Errorf("got %+v, want a gap", report)
				}
			})
		})
	}
}
