//test:race

package refetch_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/protocol/batch"
)

func TestMain(m *testing.M) { kittest.VerifyMain(m) }

const (
	partitions = 3
	records    = 30 // of each partition, one in a batch
	blockBytes = 4096
	sortAfter  = 2 * time.Minute
)

// lab is a cluster whose node 1 gets damaged files.
type lab struct {
	*chroniktest.Broker
	t      *testing.T
	ctx    context.Context
	client *kgo.Client
	dir    string // of node 1
	end    int64
}

func value(partition int32, offset int64) []byte {
	return fmt.Appendf(nil, "<%d/%d>%s", partition, offset, strings.Repeat("x", 700))
}

func start(t *testing.T, nodes int) *lab {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	t.Cleanup(cancel)
	l := &lab{t: t, ctx: ctx}
	l.Broker = chroniktest.Start(t, chroniktest.Nodes(nodes), chroniktest.Folder(t.TempDir()),
		chroniktest.Topics(partitions, "orders"), chroniktest.Configure(func(c *config.Config) {
			c.Storage.SortAfter, c.Bind.Metrics = sortAfter, fmt.Sprintf("node-%d:8080", c.NodeID)
			c.Log.SegmentTime = sortAfter
			if c.NodeID == 1 {
				l.dir = c.DataDir
			}
		}))
	l.client = l.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	l.produce(records)
	l.checkpoint()
	return l
}

// checkpoint has node 1 checkpoint its logs, which FreeDisk does before it returns.
func (l *lab) checkpoint() {
	time.Sleep(time.Second)
	l.FreeDisk(1)
}

func (l *lab) produce(count int) {
	for range count {
		var round []*kgo.Record
		for p := range int32(partitions) {
			round = append(round, &kgo.Record{Topic: "orders", Partition: p, Value: value(p, l.end)})
		}
		l.must(l.client.ProduceSync(l.ctx, round...).FirstErr())
		l.end++
	}
}

func (l *lab) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *lab) restart() {
	l.Restart(1)
	time.Sleep(7 * time.Second) // after ten seconds, the sorter would free the files for their padding
}

// find returns the file that has a record of partition 0, its content, and the position of the record.
func (l *lab) find(pattern string, offset int64) (string, []byte, int) {
	names, err := filepath.Glob(filepath.Join(l.dir, pattern))
	l.must(err)
	for _, name := range names {
		data, err := os.ReadFile(name)
		l.must(err)
		if at := bytes.Index(data, value(0, offset)); at >= 0 {
			return name, data, at
		}
	}
	l.t.Fatalf("got no %s with offset %d", pattern, offset)
	return "", nil, 0
}

// damage kills node 1, overwrites a block in the middle of the records, and returns the name of the file.
func (l *lab) damage(pattern string) string {
	l.Kill(1)
	name, data, at := l.find(pattern, records/2)
	copy(data[at:], bytes.Repeat([]byte{0xa5}, blockBytes))
	l.must(os.WriteFile(name, data, 0o600))
	return name
}

// refused fetches every offset from node 1, checks what it gets, and counts the storage errors by partition.
func (l *lab) refused() (counts [partitions]int) {
	l.t.Helper()
	ask := kmsg.NewPtrMetadataRequest()
	ask.Topics = []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr("orders")}}
	metadata, err := ask.RequestWith(l.ctx, l.client)
	l.must(err)
	for i := range partitions * l.end {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = int32(i/l.end), i%l.end, 1<<20
		fetch := kmsg.NewPtrFetchRequest()
		fetch.Rack = "any" // so that a follower answers too
		fetch.Topics = []kmsg.FetchRequestTopic{
			{TopicID: metadata.Topics[0].TopicID, Partitions: []kmsg.FetchRequestTopicPartition{p}},
		}
		response, err := l.client.Broker(1).RetriableRequest(l.ctx, fetch)
		l.must(err)
		got := response.(*kmsg.FetchResponse).Topics[0].Partitions[0]
		if err = kerr.ErrorForCode(got.ErrorCode); errors.Is(err, kerr.KafkaStorageError) {
			counts[p.Partition]++
			continue
		}
		l.must(err)
		for rest, offset := got.RecordBatches, p.FetchOffset; offset == p.FetchOffset || len(rest) > 0; offset++ {
			var b batch.Batch
			b, rest, err = batch.Split(rest)
			if err != nil || int64(b.BaseOffset()) != offset || !bytes.Contains(b, value(p.Partition, offset)) {
				l.t.Fatalf("got wrong bytes at offset %d of partition %d: %v", offset, p.Partition, err)
			}
		}
	}
	return counts
}

func (l *lab) wantRefused(when string, want [partitions]int) {
	l.t.Helper()
	if got := l.refused(); got != want {
		l.t.Fatalf("%s: got %v refused offsets, want %v", when, got, want)
	}
}

func (l *lab) wantOnPage(page, text string, want bool) {
	l.t.Helper()
	transport := &http.Transport{DialContext: l.Dial, DisableKeepAlives: true}
	response, err := (&http.Client{Transport: transport, Timeout: time.Minute}).Get("http://node-1:8080" + page)
	l.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	l.must(err)
	if response.StatusCode != http.StatusOK || strings.Contains(string(body), text) != want {
		l.t.Fatalf("want %q in %s to be %v, got %.2000s", text, page, want, body)
	}
}

func (l *lab) wantReported(want bool) {
	l.t.Helper()
	l.wantOnPage("/metrics", "chronik_damaged_ranges 0\n", !want)
	l.wantOnPage("/admin/status", "node 1 cannot serve offsets", want)
}

// blocks are the ways in which a block of the WAL is damaged.
var blocks = map[string]func(*lab){
	"the newest file": func(l *lab) { l.damage("wal/*.wal") },
	"a kept file": func(l *lab) {
		l.restart()
		l.damage("wal/*.wal")
	},
	"a kept file without an index": func(l *lab) {
		l.restart()
		l.must(os.Remove(strings.TrimSuffix(l.damage("wal/*.wal"), ".wal") + ".index"))
	},
}

func run(t *testing.T, name string, nodes int, test func(*lab)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(start(t, nodes)) }) })
}

func TestABlockCostsOneNodeOnlyItsBatches(t *testing.T) {
	for name, damage := range blocks {
		run(t, name, 1, func(l *lab) {
			damage(l)
			l.restart()
			lost := l.refused()
			// The order of the partitions within a round varies, so the block may spare one of them.
			if lost[0] == 0 || lost[1]+lost[2] == 0 || slices.Max(lost[:]) > 3 {
				l.t.Fatalf("got %v refused offsets, want up to 3 each, in several partitions", lost)
			}
			l.wantReported(true)
			l.produce(10)
			l.checkpoint()
			time.Sleep(2 * sortAfter)
			if !strings.HasSuffix(name, "without an index") { // such a file is left as it is
				l.find("topics/orders-0/*.log", records-1)
			}
			l.wantRefused("after sorting", lost)
			l.restart()
			l.wantReported(true)
			l.wantRefused("after a restart", lost)
			l.produce(1) // closes the segment
			l.checkpoint()
			l.Kill(1)
			l.must(os.RemoveAll(filepath.Join(l.dir, "topics/orders-0/00000000000000000000.index")))
			l.restart()
			l.produce(1)
			l.wantRefused("with a rebuilt index", lost)
		})
	}
}

func TestAMissingFileMayBePutBack(t *testing.T) {
	run(t, "one node", 1, func(l *lab) {
		l.restart()
		l.Kill(1)
		name, data, _ := l.find("wal/*.wal", 0)
		l.must(os.Remove(name))
		l.restart()
		l.wantReported(true)
		l.produce(10)
		l.checkpoint()
		l.wantRefused("without the file", [partitions]int{records, records, records})
		l.Kill(1)
		l.must(os.WriteFile(name, data, 0o600))
		l.restart()
		l.wantRefused("with the file", [partitions]int{})
		l.wantReported(false)
	})
}

func TestAClusterFetchesDamagedBatchesAgain(t *testing.T) {
	repairs := func(name string, damage func(*lab)) {
		run(t, name, 3, func(l *lab) {
			damage(l)
			l.restart()
			for range 3 { // a reader of a segment file finds one index interval at a time
				l.refused()
				time.Sleep(5 * time.Second)
			}
			l.wantRefused("after the repair", [partitions]int{})
			l.wantReported(false)
			l.wantOnPage("/metrics", "chronik_damaged_ranges_repaired_total 0\n", false)
			l.restart()
			l.wantRefused("after a restart", [partitions]int{})
			l.wantOnPage("/metrics", "chronik_damaged_ranges_repaired_total 0\n", true)
		})
	}
	for name, damage := range blocks {
		repairs(name, damage)
	}
	repairs("a missing file, and a replica that is down", func(l *lab) {
		l.restart()
		l.must(os.Remove(l.damage("wal/*.wal")))
		l.Kill(2)
	})
	repairs("a removed segment file", func(l *lab) {
		l.restart()
		time.Sleep(sortAfter + 30*time.Second)
		l.must(os.Remove(l.damage("topics/orders-0/*.log")))
	})
	repairs("a segment file", func(l *lab) {
		l.restart()
		time.Sleep(sortAfter + 30*time.Second)
		l.damage("topics/orders-0/*.log")
	})
}
