//test:race

package telemetry

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/klauspost/compress/snappy/xerial"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"
	common "go.opentelemetry.io/proto/otlp/common/v1"
	otlp "go.opentelemetry.io/proto/otlp/metrics/v1"
	resource "go.opentelemetry.io/proto/otlp/resource/v1"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

func TestMain(m *testing.M) { kittest.VerifyMain(m) }

// stage has the actor, a client that asks it, and the image that says what clients report.
type stage struct {
	*testing.T
	system   *kit.System
	clock    *kittest.Clock
	probe    *kittest.Probe
	actor    kit.Address
	image    *image.Image
	registry *prometheus.Registry
	options  Options
	token    uint64
	flushes  atomic.Int32  // pauses that have ended
	written  chan struct{} // gets one when the actor has dealt with the end of a write to the collector
}

func newStage(t *testing.T, endpoint string, log io.Writer) *stage {
	s := &stage{T: t, image: image.New(), registry: prometheus.NewRegistry(), written: make(chan struct{}, 1000)}
	s.system, s.clock = kittest.NewInline(t)
	s.clock.Advance(time.Hour) // Go's zero time is not long ago for it
	s.probe = kittest.NewProbe(s.system, "conn")
	s.configure("all", map[string]string{"metrics": "*", "interval.ms": "60000"})
	s.options = Options{
		Node: 7, Image: func() *image.Image { return s.image }, Metrics: NewMetrics(s.registry),
		Collector: Collector{Endpoint: endpoint}, Log: zerolog.New(log),
	}
	s.start()
	return s
}

func (s *stage) start() {
	spec := Spec(s.options)
	build := spec.New
	spec.New = func() kit.Actor { return watched{build(), s.written, &s.flushes} }
	s.actor = s.probe.Spawn(s.T, "telemetry", spec)
}

// watched is the actor, whose writes end on other goroutines.
type watched struct {
	kit.Actor
	written chan<- struct{}
	flushes *atomic.Int32
}

func (w watched) Receive(c *kit.Context) {
	w.Actor.Receive(c)
	switch c.Message().(type) {
	case delivered:
		w.written <- struct{}{}
	case flush:
		w.flushes.Add(1)
	}
}

// awaitWrite returns when another write has ended, well or not.
func (s *stage) awaitWrite() {
	s.Helper()
	await(s.T, s.written, "no write to the collector has ended")
}

func await(t *testing.T, event <-chan struct{}, otherwise string) {
	t.Helper()
	select {
	case <-event:
	case <-time.After(kittest.Deadline):
		t.Fatal(otherwise)
	}
}

func (s *stage) configure(name string, configs map[string]string) {
	s.Helper()
	next, event := s.image.Apply(&metadatapb.Command{Kind: &metadatapb.Command_AlterConfig{
		AlterConfig: &metadatapb.AlterConfig{ClientMetrics: name, Set: configs}}})
	if _, is := event.(image.ClientMetricsConfigured); !is {
		s.Fatalf("got %+v", event)
	}
	s.image = next
}

func (s *stage) subscribe(client Client) Subscribed {
	s.Helper()
	s.token++
	s.actor.Tell(Subscribe{Client: client, ReplyTo: s.probe.Address, Token: s.token})
	return kittest.Expect[Subscribed](s.T, s.probe, kittest.Deadline)
}

// push reports for a client that has just asked.
func (s *stage) push(client Client, codec batch.Codec, metrics []byte) protocol.Code {
	s.Helper()
	asked := s.subscribe(client)
	s.token++
	s.actor.Tell(Push{Instance: asked.Instance, Client: client, Subscription: asked.Subscription.ID,
		Codec: int8(codec), Metrics: metrics, ReplyTo: s.probe.Address, Token: s.token})
	answer := kittest.Expect[Pushed](s.T, s.probe, kittest.Deadline)
	if answer.Token != s.token {
		s.Errorf("got the answer to %d, want that to %d", answer.Token, s.token)
	}
	return answer.Code
}

// shown returns the value of a metric, 0 if it is not there, added up over its series.
func (s *stage) shown(name string) (sum float64, series int) {
	s.Helper()
	families, err := s.registry.Gather()
	if err != nil {
		s.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() != name {
			continue
		}
		for _, one := range family.GetMetric() {
			series++
			sum += one.GetCounter().GetValue() + one.GetGauge().GetValue() + one.GetSummary().GetSampleSum()
		}
	}
	return sum, series
}

var ann = Client{ID: "billing", Host: "10.0.0.1", Principal: "User:ann", Software: "apache-kafka-java",
	SoftwareVersion: "4.4.0"}

// report has a counter that rose by 3 and a gauge at 0.5, in the form of Java clients: a resource for each metric.
func report(name string) *otlp.MetricsData {
	about := func() *resource.Resource {
		return &resource.Resource{Attributes: []*common.KeyValue{text("client_rack", "a"), text("principal", "User:eve")}}
	}
	in := func(one *otlp.Metric) *otlp.ResourceMetrics {
		return &otlp.ResourceMetrics{Resource: about(), ScopeMetrics: []*otlp.ScopeMetrics{{Metrics: []*otlp.Metric{one}}}}
	}
	return &otlp.MetricsData{ResourceMetrics: []*otlp.ResourceMetrics{
		in(&otlp.Metric{Name: name + ".total", Data: &otlp.Metric_Sum{Sum: &otlp.Sum{IsMonotonic: true,
			AggregationTemporality: otlp.AggregationTemporality_AGGREGATION_TEMPORALITY_DELTA,
			DataPoints:             []*otlp.NumberDataPoint{{Value: &otlp.NumberDataPoint_AsInt{AsInt: 3}}}}}}),
		in(&otlp.Metric{Name: name + ".avg", Data: &otlp.Metric_Gauge{Gauge: &otlp.Gauge{
			DataPoints: []*otlp.NumberDataPoint{{Value: &otlp.NumberDataPoint_AsDouble{AsDouble: 0.5}}}}}}),
	}}
}

func text(key, value string) *common.KeyValue {
	return &common.KeyValue{Key: key, Value: &common.AnyValue{Value: &common.AnyValue_StringValue{StringValue: value}}}
}

func encode(t testing.TB, report *otlp.MetricsData) []byte {
	data, err := proto.Marshal(report)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// compressed returns data as clients in Go send it.
func compressed(t testing.TB, codec batch.Codec, data []byte) []byte {
	codecs := map[batch.Codec]kgo.CompressionCodec{batch.Gzip: kgo.GzipCompression(), batch.Snappy: kgo.SnappyCompression(),
		batch.LZ4: kgo.Lz4Compression(), batch.Zstd: kgo.ZstdCompression()}
	if codec == batch.NoCompression {
		return data
	}
	compressor, err := kgo.DefaultCompressor(codecs[codec])
	if err != nil {
		t.Fatal(err)
	}
	small, _ := compressor.Compress(new(bytes.Buffer), data)
	return bytes.Clone(small)
}

// collector is an OTLP/HTTP endpoint on this machine.
type mock struct {
	*httptest.Server
	mu     sync.Mutex
	status int
	posts  int
	got    []*otlp.ResourceMetrics
	came   chan struct{}
}

func newMock(t *testing.T) *mock {
	m := &mock{status: http.StatusOK, came: make(chan struct{}, 1000)}
	m.Server = httptest.NewServer(m)
	t.Cleanup(m.Close)
	return m
}

func (m *mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.posts++
	w.WriteHeader(m.status)
	all := &otlp.MetricsData{}
	if m.status == http.StatusOK && r.URL.Path == defaultPath && proto.Unmarshal(body, all) == nil {
		m.got = append(m.got, all.ResourceMetrics...)
		m.came <- struct{}{}
	}
}

func (m *mock) answer(status int) { m.mu.Lock(); defer m.mu.Unlock(); m.status = status }

func (m *mock) await(t *testing.T) {
	t.Helper()
	await(t, m.came, "nothing has come to the collector")
}

// TestReportsAreAddedUpAndForwarded sends one report with each codec. The sums have all of them, and the collector
// learns from the node, not from the client, whose they are.
func TestReportsAreAddedUpAndForwarded(t *testing.T) {
	collector := newMock(t)
	s := newStage(t, collector.URL, io.Discard)
	plain := encode(t, report("org.apache.kafka.producer.record"))
	for codec := batch.NoCompression; codec <= batch.Zstd; codec++ {
		if code := s.push(ann, codec, compressed(t, codec, plain)); code != protocol.None {
			t.Errorf("%s: got %s", codec, code)
		}
		collector.await(t)
	}
	if code := s.push(ann, batch.Snappy, xerial.Encode(nil, plain)); code != protocol.None {
		t.Errorf("snappy of Java: got %s", code)
	}
	collector.await(t)
	if sum, series := s.shown("chronik_client_counters_total"); sum != 18 || series != 1 {
		t.Errorf("got %v in %d series, want 6 reports of 3 in one", sum, series)
	}
	if sum, series := s.shown("chronik_client_measurements"); sum != 3 || series != 1 {
		t.Errorf("got %v in %d series, want 6 reports of 0.5 in one", sum, series)
	}
	if len(collector.got) != 6 {
		t.Fatalf("got %d resources, want one for each report", len(collector.got))
	}
	attrs := map[string]string{}
	for _, one := range collector.got[0].Resource.Attributes {
		if _, twice := attrs[one.Key]; twice {
			t.Errorf("%s is said twice", one.Key)
		}
		attrs[one.Key] = one.Value.GetStringValue()
	}
	for key, want := range map[string]string{"client_rack": "a", "principal": "User:ann", "client_id": "billing",
		"client_source_address": "10.0.0.1", "client_software_version": "4.4.0", "broker_id": "7"} {
		if attrs[key] != want {
			t.Errorf("%s is %q, want %q", key, attrs[key], want)
		}
	}
	if scopes := collector.got[0].ScopeMetrics; len(scopes) != 2 {
		t.Errorf("got %d scopes, want both metrics below their one resource", len(scopes))
	}
}

// TestDamagedReportsCostOneAnswer sends what cannot be read, or would take too much memory. Each is refused, and the
// next good report is taken.
func TestDamagedReportsCostOneAnswer(t *testing.T) {
	s := newStage(t, "", io.Discard)
	plain := encode(t, report("x"))
	nested := []byte{}
	for range 100 { // an array in an array
		nested = append([]byte{0x2a, byte(len(nested))}, nested...)[:min(len(nested)+2, 120)]
	}
	bad := map[string][]byte{
		"no protobuf": []byte("metrics!"), "cut": plain[:len(plain)-1], "nested": nested,
		"empty messages": bytes.Repeat([]byte{0x0a, 0}, maxFields+1),
	}
	for what, data := range bad {
		for codec := batch.NoCompression; codec <= batch.Zstd; codec++ {
			if code := s.push(ann, codec, compressed(t, codec, data)); code != protocol.InvalidRecord {
				t.Errorf("%s, %s: got %s", what, codec, code)
			}
		}
	}
	bomb := make([]byte, 16<<20)
	for codec := batch.Gzip; codec <= batch.Zstd; codec++ {
		small := compressed(t, codec, bomb)
		for what, data := range map[string][]byte{"bomb": small, "cut": small[:len(small)/2], "not compressed": plain} {
			if code := s.push(ann, codec, data); code != protocol.InvalidRecord && len(data) <= MaxPushBytes {
				t.Errorf("%s, %s: got %s", what, codec, code)
			}
		}
	}
	if code := s.push(ann, batch.Zstd, compressed(t, batch.Zstd, plain)); code != protocol.None {
		t.Errorf("a good report: got %s", code)
	}
}

// TestDeadCollectorCostsClientsNothing has a collector refuse everything for a while. Clients are answered all the
// same, the log says it once, no more waits than allowed, and what waits arrives in the end.
func TestDeadCollectorCostsClientsNothing(t *testing.T) {
	collector, log := newMock(t), new(lines)
	collector.answer(http.StatusServiceUnavailable)
	s := newStage(t, collector.URL, log)
	large := encode(t, &otlp.MetricsData{ResourceMetrics: []*otlp.ResourceMetrics{{ScopeMetrics: []*otlp.ScopeMetrics{{
		Metrics: []*otlp.Metric{{Name: "m", Description: strings.Repeat("x", MaxPushBytes-100)}}}}}}})
	for range maxOutbox/MaxPushBytes + 5 {
		if code := s.push(ann, batch.NoCompression, large); code != protocol.None {
			t.Fatalf("got %s", code)
		}
	}
	s.awaitWrite()
	for range 5 {
		s.clock.Advance(maxBackoff)
		s.awaitWrite()
	}
	if lost, _ := s.shown("chronik_client_reports_lost_total"); lost < 4 {
		t.Errorf("%v reports were dropped, want those beyond the bound", lost)
	}
	collector.answer(http.StatusOK)
	s.clock.Advance(maxBackoff)
	for done := 0.0; done < maxOutbox/MaxPushBytes-1; done, _ = s.shown("chronik_client_reports_forwarded_total") {
		s.awaitWrite() // the next one begins at once
	}
	if log.count("cannot forward") != 1 || log.count("forwarded again") != 1 {
		t.Errorf("the log says %s", log.String())
	}
}

// lines is a log.
type lines struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}
func (l *lines) String() string         { l.mu.Lock(); defer l.mu.Unlock(); return l.text.String() }
func (l *lines) count(words string) int { return strings.Count(l.String(), words) }

// TestSeriesAreBounded has clients claim to be more versions, and report more metrics, than are shown. After an hour
// of silence a version makes room for another one.
func TestSeriesAreBounded(t *testing.T) {
	s := newStage(t, "", io.Discard)
	for i := range maxVersions + 10 {
		client := ann
		client.SoftwareVersion = fmt.Sprint(i)
		s.push(client, batch.NoCompression, encode(t, report("x")))
	}
	if _, series := s.shown("chronik_client_counters_total"); series != maxVersions {
		t.Errorf("got %d versions, want %d", series, maxVersions)
	}
	s.clock.Advance(idleTimeout)
	s.push(ann, batch.NoCompression, encode(t, report("x")))
	for i := range maxMetrics {
		s.push(ann, batch.NoCompression, encode(t, report(fmt.Sprint(i))))
	}
	_, counters := s.shown("chronik_client_counters_total")
	_, measured := s.shown("chronik_client_measurements")
	if want := 2*(maxVersions-1) + maxMetrics; counters+measured != want {
		t.Errorf("got %d series, want %d", counters+measured, want)
	}
	if left, _ := s.shown("chronik_client_values_left_out_total"); left == 0 {
		t.Error("nothing was said to be left out")
	}
}

// TestSumsSurviveTheActor builds another actor: it adds to what the one before has counted.
func TestSumsSurviveTheActor(t *testing.T) {
	s := newStage(t, "", io.Discard)
	s.push(ann, batch.NoCompression, encode(t, report("x")))
	s.system.Stop(s.actor)
	kittest.Expect[kit.Terminated](t, s.probe, kittest.Deadline)
	s.start()
	s.push(ann, batch.NoCompression, encode(t, report("x")))
	if sum, series := s.shown("chronik_client_counters_total"); sum != 6 || series != 1 {
		t.Errorf("got %v in %d series, want 6 in one", sum, series)
	}
}

// TestClientsThatAreGoneAreForgotten has more clients ask than are remembered. Those that stay silent are forgotten,
// and then no timer is left.
func TestClientsThatAreGoneAreForgotten(t *testing.T) {
	s := newStage(t, "", io.Discard)
	for range maxInstances + 10 {
		s.subscribe(ann)
	}
	if known, _ := s.shown("chronik_client_instances"); known != maxInstances {
		t.Errorf("%v clients are known, want %d", known, maxInstances)
	}
	s.clock.Advance(5 * time.Minute)
	if known, _ := s.shown("chronik_client_instances"); known != 0 || s.clock.Waiting() > 0 {
		t.Errorf("%v clients are known, %d timers are set, want none", known, s.clock.Waiting())
	}
}

// TestClientsReportWhatMatchingSubscriptionsWant gives a client the union of what matches it.
func TestClientsReportWhatMatchingSubscriptionsWant(t *testing.T) {
	s := newStage(t, "", io.Discard)
	s.configure("all", map[string]string{"metrics": "a.,b.", "interval.ms": "60000"})
	s.configure("java", map[string]string{"metrics": "b.,c.", "interval.ms": "2000",
		"match": "client_software_name=apache-.*, client_id=bill"})
	if got := s.subscribe(ann).Subscription; strings.Join(got.Metrics, " ") != "a. b." || got.Interval != time.Minute {
		t.Errorf("got %+v, want what all clients report: the expression has to match the whole id", got)
	}
	s.configure("java", map[string]string{"match": "client_software_name=apache-.*,client_id=bill.*"})
	if got := s.subscribe(ann).Subscription; strings.Join(got.Metrics, " ") != "a. b. c." || got.Interval != 2*time.Second {
		t.Errorf("got %+v, want both", got)
	}
}

// FuzzRead holds the reader to its bounds whatever comes.
func FuzzRead(f *testing.F) {
	for codec := batch.NoCompression; codec <= batch.Zstd; codec++ {
		f.Add(int8(codec), compressed(f, codec, encode(f, report("x"))))
	}
	f.Fuzz(func(t *testing.T, codec int8, data []byte) {
		if !knownCodec(codec) {
			return
		}
		report, err := read(codec, data)
		if err == nil && proto.Size(report) > 2*maxPlainBytes {
			t.Errorf("got %d bytes", proto.Size(report))
		}
	})
}
