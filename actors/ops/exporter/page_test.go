package exporter

import (
	"context"
	"fmt"
	"io"
	"net/http/httptest"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	groupcore "github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/vfs"
)

// world is a node that leads partitions and coordinates groups.
type world struct {
	*requesttest.Broker
	t      testing.TB
	groups *groupactor.Metrics
	page   *Page
}

// slowDisk is a file system in memory whose reads take some time.
type slowDisk struct {
	vfs.FS
	readTime atomic.Int64 // a time.Duration
}

type slowFile struct {
	vfs.File
	disk *slowDisk
}

func (d *slowDisk) slow(file vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return slowFile{file, d}, nil
}

func (d *slowDisk) Open(name string) (vfs.File, error) { return d.slow(d.FS.Open(name)) }

func (d *slowDisk) OpenReadWrite(name string) (vfs.File, error) {
	return d.slow(d.FS.OpenReadWrite(name))
}

func (d *slowDisk) Create(name string) (vfs.File, error) { return d.slow(d.FS.Create(name)) }

func (f slowFile) ReadAt(p []byte, offset int64) (int, error) {
	time.Sleep(time.Duration(f.disk.readTime.Load()))
	return f.File.ReadAt(p, offset)
}

// newWorld returns an empty node. A scrape leaves out what takes longer than queryTimeout, so tests call it inside
// testing/synctest.
func newWorld(t testing.TB) *world { return newWorldOn(t, vfs.NewMem()) }

func newWorldOn(t testing.TB, fs vfs.FS) *world {
	w := &world{Broker: requesttest.New(t, fs), t: t, groups: groupactor.NewMetrics(nil)}
	w.page = NewPage(Options{
		NodeID: requesttest.NodeID, Version: "v1", Image: w.Env.Image, Replicas: w.Env.Replicas, Leaders: w.Env.Leaders,
		Alive: func(other int32) bool { return other == requesttest.NodeID }, Groups: w.groups, Now: time.Now,
		Exporter: w.System.Spawn("exporter", Spec(w.Env.Replicas, zerolog.Nop())),
	})
	return w
}

// commit makes a group that has committed an offset in some partitions of a topic.
func (w *world) commit(group, topic string, offset int64, partitions ...int32) {
	var committed offsets.Table
	for _, one := range partitions {
		committed.Put(offsets.TopicPartition{Topic: topic, Partition: one}, records.Offset{Offset: offset})
	}
	listing := new(atomic.Pointer[groupactor.Summary])
	actor := w.System.Spawn(fmt.Sprintf("consumers-%x", group), groupactor.Spec(groupactor.Options{
		Group: group, State: groupactor.State{Offsets: committed}, Listing: listing, Log: zerolog.Nop(),
		Settings: &groupactor.Settings{
			Classic: classic.Settings{MaxSize: 10}, Image: w.Env.Image, Retention: func() time.Duration { return time.Hour },
		},
	}))
	w.groups.ActivateGroup(listing, actor, nil)
	w.Eventually(func() bool { return listing.Load() != nil })
}

// scrape returns the value of each series.
func (w *world) scrape() map[string]string {
	w.t.Helper()
	var page strings.Builder
	if err := w.page.Write(context.Background(), &page); err != nil {
		w.t.Fatal(err)
	}
	found := map[string]string{}
	for line := range strings.Lines(page.String()) {
		if at := strings.LastIndexByte(line, ' '); !strings.HasPrefix(line, "#") {
			found[line[:at]] = strings.TrimSpace(line[at:])
		}
	}
	return found
}

func (w *world) want(got, want map[string]string) {
	w.t.Helper()
	for series, value := range want {
		if found, has := got[series]; has != (value != "") || found != value {
			w.t.Errorf("%s: got %q, want %q", series, found, value)
		}
	}
}

// TestGroupsAreShownWithTheirLag has a group that has committed in two partitions of three, and one of those it has read to
// the end. A group that does not answer is left out, and holds nothing up.
func TestGroupsAreShownWithTheirLag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.CreateTopic("orders", 3, nil)
		w.Append("orders", 0, "a", "b", "c")
		w.Append("orders", 1, "a", "b")
		w.Append("orders", 2, "a", "b", "c", "d")
		w.commit("readers", "orders", 2, 0, 1)
		hangs := new(atomic.Pointer[groupactor.Summary])
		hangs.Store(&groupactor.Summary{Group: "hangs", State: "Stable", Members: 4})
		w.groups.ActivateGroup(hangs, kit.AddressFor("hangs", func(any) {}), nil)
		began := time.Now()
		got := w.scrape()
		if took := time.Since(began); took > queryTimeout {
			t.Errorf("the page took %s", took)
		}
		w.want(got, map[string]string{
			`kafka_consumergroup_members{consumergroup="readers"}`:                                     "0",
			`kafka_consumergroup_members{consumergroup="hangs"}`:                                       "4",
			`kafka_consumergroup_current_offset{consumergroup="readers",partition="0",topic="orders"}`: "2",
			`kafka_consumergroup_current_offset{consumergroup="readers",partition="2",topic="orders"}`: "-1",
			`kafka_consumergroup_lag{consumergroup="readers",partition="0",topic="orders"}`:            "1",
			`kafka_consumergroup_lag{consumergroup="readers",partition="1",topic="orders"}`:            "0",
			`kafka_consumergroup_lag{consumergroup="readers",partition="2",topic="orders"}`:            "4",
			`kafka_consumergroup_lag_seconds{consumergroup="readers",partition="1",topic="orders"}`:    "0",
			`kafka_consumergroup_current_offset_sum{consumergroup="readers",topic="orders"}`:           "4",
			`kafka_consumergroup_lag_sum{consumergroup="readers",topic="orders"}`:                      "5",
			`kafka_consumergroup_lag_sum{consumergroup="hangs",topic="orders"}`:                        "",
			`kafka_consumergroups_left_out{broker="1"}`:                                                "1",
			`kafka_brokers`: "1", `kafka_broker_info{address="localhost:9092",id="1"}`: "1",
			`kafka_topic_partitions{topic="orders"}`:                                         "3",
			`kafka_topic_partition_current_offset{partition="0",topic="orders"}`:             "3",
			`kafka_topic_partition_oldest_offset{partition="0",topic="orders"}`:              "0",
			`kafka_topic_partition_leader{partition="0",topic="orders"}`:                     "1",
			`kafka_topic_partition_under_replicated_partition{partition="0",topic="orders"}`: "0",
		})
		build := fmt.Sprintf(`kafka_exporter_build_info{goarch=%q,goos=%q,goversion=%q,revision="",version="v1"}`,
			runtime.GOARCH, runtime.GOOS, runtime.Version())
		w.want(got, map[string]string{build: "1", `kafka_consumergroup_lag_seconds_unknown{broker="1"}`: "0"})
		if seconds := got[`kafka_consumergroup_lag_seconds{consumergroup="readers",partition="0",topic="orders"}`]; seconds == "" {
			t.Error("nothing says how old the oldest unread record is")
		}
	})
}

// TestLagIsToldAlthoughTimesAreNotKnown has more unread records than can be looked for while a scrape waits: how many
// there are is told all the same.
func TestLagIsToldAlthoughTimesAreNotKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions, groups = 20, 50
		disk := &slowDisk{FS: vfs.NewMem()}
		w := newWorldOn(t, disk)
		w.CreateTopic("orders", partitions, nil)
		records, all := make([]batch.Record, 2*groups), make([]int32, partitions)
		for i := range records { // far apart, so that the batch has to be opened for each
			records[i] = batch.Record{Timestamp: time.Now().UnixMilli() - int64(2000*(len(records)-i)), Value: []byte("value")}
		}
		for i := range all {
			all[i] = int32(i)
			replica := w.Replica("orders", all[i])
			replica.Core.Tell(groupcore.Propose{Request: partition.Append{Batch: batch.Build(batch.Options{}, records...)}})
			w.Eventually(func() bool { return replica.View().End() == protocol.Offset(len(records)) })
		}
		for i := range groups {
			w.commit(fmt.Sprint("group-", i), "orders", int64(len(records)-1-i), all...)
		}
		disk.readTime.Store(int64(5 * time.Millisecond))
		got, lags, dated := w.scrape(), 0, 0
		for series := range got {
			if strings.HasPrefix(series, "kafka_consumergroup_lag{") {
				lags++
			}
			if strings.HasPrefix(series, "kafka_consumergroup_lag_seconds{") {
				dated++
			}
		}
		unknown := got[`kafka_consumergroup_lag_seconds_unknown{broker="1"}`]
		if lags != partitions*groups || fmt.Sprint(lags-dated) != unknown {
			t.Errorf("got %d lags, %d of them in seconds and %s not, want %d", lags, dated, unknown, partitions*groups)
		}
		if dated == 0 || dated == lags {
			t.Errorf("got %d of %d lags in seconds, want those that the disk had time for", dated, lags)
		}
	})
}

// TestAScraperThatGoesTakesNothingFromOthers: the next one may get what was read for it.
func TestAScraperThatGoesTakesNothingFromOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.CreateTopic("orders", 1, nil)
		w.Append("orders", 0, "a", "b")
		w.commit("readers", "orders", 1, 0)
		ctx, cancel := context.WithCancel(context.Background())
		goes := new(atomic.Pointer[groupactor.Summary])
		goes.Store(&groupactor.Summary{Group: "another", State: "Stable"})
		w.groups.ActivateGroup(goes, kit.AddressFor("another", func(m any) {
			cancel()
			m.(groupactor.ReadOffsets).Refuse(kit.ErrStopped)
		}), nil)
		if err := w.page.Write(ctx, io.Discard); err != nil {
			t.Fatal(err)
		}
		w.want(w.scrape(), map[string]string{
			`kafka_consumergroup_lag{consumergroup="readers",partition="0",topic="orders"}`: "1",
		})
	})
}

// TestPartitionsWithoutALeaderAreTold: an alert has to see what is missing.
func TestPartitionsWithoutALeaderAreTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.CreateTopic("orders", 1, nil)
		w.commit("readers", "orders", 0, 0)
		w.Lead(w.Replica("orders", 0), 0, requesttest.Epoch+1)
		w.want(w.scrape(), map[string]string{
			`kafka_topic_partition_replicas{partition="0",topic="orders"}`:                             "1",
			`kafka_topic_partition_in_sync_replica{partition="0",topic="orders"}`:                      "0",
			`kafka_topic_partition_under_replicated_partition{partition="0",topic="orders"}`:           "1",
			`kafka_cluster_partition_underminisr{partition="0",topic="orders"}`:                        "1",
			`kafka_topic_partition_leader{partition="0",topic="orders"}`:                               "",
			`kafka_topic_partition_current_offset{partition="0",topic="orders"}`:                       "",
			`kafka_consumergroup_current_offset{consumergroup="readers",partition="0",topic="orders"}`: "0",
			`kafka_consumergroup_lag{consumergroup="readers",partition="0",topic="orders"}`:            "",
			`kafka_consumergroup_lag_sum{consumergroup="readers",topic="orders"}`:                      "",
			`kafka_consumergroups_left_out{broker="1"}`:                                                "1",
		})
	})
}

// BenchmarkScrape makes the page of a node that leads 10,000 partitions, with 1,000 groups that lag in all of
// them. The lag is read anew each time.
func BenchmarkScrape(b *testing.B) {
	w := largeWorld(b)
	now := time.Now()
	w.page.options.Now = func() time.Time { now = now.Add(2 * snapshotTTL); return now }
	var size countingWriter
	b.ReportAllocs()
	for b.Loop() {
		size = 0
		if err := w.page.Write(b.Context(), &size); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(size)/1e6, "MB/page")
}

// BenchmarkLags takes one sample of the same node.
func BenchmarkLags(b *testing.B) {
	w := largeWorld(b)
	b.ReportAllocs()
	for b.Loop() {
		w.page.Lags(b.Context())
	}
}

func largeWorld(b *testing.B) *world {
	w := newWorld(b)
	for i := range 1000 {
		topic := fmt.Sprintf("%04d", i) // the ids of topics have room for no more
		w.CreateTopic(topic, 10, nil)
		for p := range int32(10) {
			w.Append(topic, p, "a", "b")
		}
		w.commit(fmt.Sprintf("group-%d", i), topic, 1, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9)
	}
	return w
}

// BenchmarkLibrary has the Prometheus library write as many series as are on that page. It is why the package
// writes them itself.
func BenchmarkLibrary(b *testing.B) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(many{})
	page := promhttp.HandlerFor(registry, promhttp.HandlerOpts{DisableCompression: true})
	b.ReportAllocs()
	for b.Loop() {
		page.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/metrics", nil))
	}
}

// many has 13 metrics of 10,000 partitions.
type many struct{}

func (many) Describe(chan<- *prometheus.Desc) {}

func (many) Collect(to chan<- prometheus.Metric) {
	for metric := range 13 {
		desc := prometheus.NewDesc(fmt.Sprintf("metric_%d", metric), "Help.", []string{"topic", "partition"}, nil)
		for i := range 10_000 {
			topic, partition := strconv.Itoa(i/10), strconv.Itoa(i%10)
			to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, float64(i), topic, partition)
		}
	}
}

type countingWriter int64

func (w *countingWriter) Write(p []byte) (int, error) {
	*w += countingWriter(len(p))
	return len(p), nil
}

var _ io.Writer = (*countingWriter)(nil)
