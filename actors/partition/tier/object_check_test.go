package tier_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/storage/bucket"
)

func statusOf(t *testing.T, dial func(context.Context, string, string) (net.Conn, error), host string) admin.Status {
	client := http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}, Timeout: time.Minute}
	answer, err := client.Get("http://" + host + ":10001/admin/status")
	must(t, err)
	defer answer.Body.Close()
	var status admin.Status
	must(t, json.NewDecoder(answer.Body).Decode(&status))
	return status
}

func TestReplicasKeepTheRecordsThatTheyCannotSeeInTheBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Configure(func(c *config.Config) {
			c.Remote.URL, c.Remote.Lag, c.Storage.WALDir = "/volume", time.Second, "/volume/wal" // on each node's own disk
			c.Bind.Metrics = fmt.Sprintf("node-%d:10001", c.NodeID)
		}))
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		client := b.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		topics := kadm.NewClient(client)
		_, err := topics.CreateTopic(ctx, 3, 3, map[string]*string{"remote.storage.enable": new("true"), "local.retention.ms": new("1")}, topic)
		must(t, err)
		for partition := range int32(3) {
			must(t, client.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: partition}).FirstErr())
		}
		pass(15 * time.Second)
		var uploaders []int32
		for node := int32(1); node <= 3; node++ {
			if statusOf(t, b.Dial, fmt.Sprint("node-", node)).BucketProblem == "" {
				uploaders = append(uploaders, node)
			}
		}
		offsets, err := topics.ListLocalLogStartOffsets(ctx, topic)
		must(t, err)
		evicted := int64(0)
		offsets.Each(func(one kadm.ListedOffset) { evicted += one.Offset })
		if len(uploaders) != 1 || evicted == 0 {
			t.Fatalf("nodes %v report no problem and have evicted %d records, want one node that has", uploaders, evicted)
		}
		b.Kill(uploaders[0])
		reader := b.Client(t, kgo.ConsumeTopics(topic))
		for read := 0; read < 3; {
			fetches := reader.PollFetches(ctx)
			must(t, fetches.Err())
			read += fetches.NumRecords()
		}
	})
}

func TestALaggingReplicaCatchesUpOnceItSeesItsRecordsInTheBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder := t.TempDir()
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Folder(t.TempDir()), chroniktest.Configure(func(c *config.Config) {
			c.Remote.URL, c.Remote.Lag = folder, time.Second
		}))
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		client := b.Client(t, kgo.DefaultProduceTopic(topic), kgo.MetadataMinAge(100*time.Millisecond))
		topics := kadm.NewClient(client)
		_, err := topics.CreateTopic(ctx, 1, 3, map[string]*string{"remote.storage.enable": new("true"), "local.retention.ms": new("1")}, topic)
		must(t, err)
		wantInSync := func(want int) {
			t.Helper()
			pass(20 * time.Second)
			listed, err := topics.ListTopics(ctx, topic)
			must(t, err)
			if got := listed[topic].Partitions[0].ISR; len(got) != want {
				t.Fatalf("the replicas %v are in sync, want %d", got, want)
			}
		}
		must(t, client.ProduceSync(ctx, &kgo.Record{}).FirstErr())
		pass(500 * time.Millisecond)
		b.Cut(3)
		pass(10 * time.Second)
		must(t, client.ProduceSync(ctx, &kgo.Record{}).FirstErr())
		pass(10 * time.Second)
		b.Kill(1, 2) // Their Raft logs begin at the last checkpoint afterwards, so node 3 needs a copy.
		b.Restart(1, 2)
		logs, err := filepath.Glob(folder + "/*/topics/*/0/*.log")
		must(t, err)
		must(t, os.Rename(logs[0], folder+"/aside"))
		b.Heal(3)
		wantInSync(2)
		must(t, os.Rename(folder+"/aside", logs[0]))
		pass(20 * time.Second)
		wantInSync(3)
	})
}

// truncate cuts the last byte off an object, and returns a function that puts it back.
func (w *world) truncate(name string) (repair func()) {
	data, err := w.bucket().Read(w.t.Context(), name, 1<<20)
	must(w.t, err)
	replace := func(data []byte) {
		must(w.t, w.bucket().Remove(w.t.Context(), name))
		must(w.t, w.bucket().Put(w.t.Context(), name, bucket.BodyOf(data)))
	}
	replace(data[:len(data)-1])
	return func() { replace(data) }
}

// wantProblem waits for the next recheck, and checks which object the status names; "" stands for none.
func (w *world) wantProblem(object string) {
	w.t.Helper()
	pass(40 * time.Second)
	got := strings.Join(statusOf(w.t, w.Cluster.Dial, "node-1").Problems, "\n")
	if !strings.Contains(got, object) || object == "" && strings.Contains(got, "/topics/") {
		w.t.Errorf("got the problem %q, want one about %q", got, object)
	}
}

func TestLocalRecordsStayWhileTheirObjectIsTruncated(t *testing.T) {
	tiered(t, func(w *world) {
		objects := w.objects()
		last := objects[len(objects)-1] // It has the records 90 to 98.
		repair := w.truncate(last)
		must(w.t, w.alter("local.retention.ms", "1"))
		w.wantProblem(last)
		if got := w.offset(earliestLocal); got != 90 {
			w.t.Errorf("the local records start at %d, want 90", got)
		}
		w.read(0)
		repair()
		w.wantProblem("")
		if got := w.offset(earliestLocal); got != 100 {
			w.t.Errorf("after the repair the local records start at %d, want none", got)
		}
	})
}
