package queues

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/queues"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol/job"
	"github.com/chronik-go/chronik/tests/harness/commandline"
)

// scene is a cluster with the queue jobs of the group workers.
type scene struct {
	*chroniktest.Broker
	t      *testing.T
	client *kgo.Client
}

const httpAddress = "127.0.0.1:10001"

func inScene(t *testing.T, flags string, test func(*scene), options ...chroniktest.Option) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		options = append(options, chroniktest.Configure(func(c *config.Config) { c.Bind.Metrics = httpAddress }))
		s := &scene{Broker: chroniktest.Start(t, options...), t: t}
		s.client = s.Client(t, kgo.ProducerLinger(10*time.Millisecond))
		s.run("queue create jobs --group workers --partitions 1 " + flags)
		test(s)
	})
}

func (s *scene) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *scene) try(line string) (string, error) {
	var out strings.Builder
	var clients []*kgo.Client
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	err := commandline.Run(session.World{
		Context: ctx, Stdout: &out, Stderr: io.Discard,
		Connect: func(more ...kgo.Opt) (*kgo.Client, error) {
			clients = append(clients, s.Client(s.t, more...))
			return clients[len(clients)-1], nil
		},
	}, strings.Fields(line))
	for _, client := range clients {
		client.Close()
	}
	return out.String(), err
}

func (s *scene) run(line string) string {
	s.t.Helper()
	out, err := s.try(line)
	s.must(err)
	return out
}

func (s *scene) refuses(line, cause string) {
	s.t.Helper()
	if _, err := s.try(line); err == nil || !strings.Contains(err.Error(), cause) {
		s.t.Fatalf("%s: got %v, want an error with %q", line, err, cause)
	}
}

// counts checks the row of the group workers in queue show.
func (s *scene) counts(ready, running, waiting, dead int) {
	s.t.Helper()
	time.Sleep(2 * time.Second)
	want := fmt.Sprint(ready, running, waiting, dead)
	for line := range strings.Lines(strings.ReplaceAll(s.run("queue show jobs"), "by key", "key")) {
		if words := strings.Fields(strings.ReplaceAll(line, ",", "")); words[1] == "workers" {
			if got := strings.Join(words[3:7], " "); got != want {
				s.t.Fatalf("got %s jobs that are ready, running, waiting and dead, want %s", got, want)
			}
			return
		}
	}
	s.t.Fatal("queue show has no row for the group")
}

func (s *scene) shown() (all []queues.Queue) {
	s.t.Helper()
	var out strings.Builder
	client := s.Client(s.t)
	defer client.Close()
	s.must(session.Run(session.World{
		Context: s.t.Context(), Stdout: &out, Stderr: io.Discard,
		Connect: func(...kgo.Opt) (*kgo.Client, error) { return client, nil },
	}, &session.Flags{JSON: true}, func(c *session.Session) error { return new(queues.Show).Run(c.Ops()) }))
	s.must(json.Unmarshal([]byte(out.String()), &all))
	return all
}

func (s *scene) get(path string) string {
	s.t.Helper()
	client := &http.Client{Transport: &http.Transport{DialContext: s.Dial, DisableKeepAlives: true}}
	host, _, _ := strings.Cut(s.Addrs()[0], ":")
	_, port, _ := strings.Cut(httpAddress, ":")
	request, _ := http.NewRequestWithContext(s.t.Context(), http.MethodGet, "http://"+host+":"+port+path, nil)
	request.Host = httpAddress
	response, err := client.Do(request)
	s.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	s.must(err)
	return string(body)
}

func (s *scene) wantProblem(text string, wanted bool) {
	s.t.Helper()
	time.Sleep(15 * time.Second)
	if status := s.get("/v1/status"); strings.Contains(status, text) != wanted {
		s.t.Fatalf("want %q in the status: %v; got %s", text, wanted, status)
	}
}

// newJob has the key before the hyphen of its name, if it has one. A delay other than 0 schedules it.
func newJob(name string, delay time.Duration) *kgo.Record {
	r := &kgo.Record{Topic: "jobs", Value: []byte(name)}
	if key, _, hasKey := strings.Cut(name, "-"); hasKey {
		r.Key = []byte(key)
	}
	if delay != 0 {
		due := time.Now().Add(delay).Format(time.RFC3339Nano)
		r.Headers = []kgo.RecordHeader{{Key: job.DeliverAt, Value: []byte(due)}}
	}
	return r
}

func (s *scene) produce(records ...*kgo.Record) {
	s.t.Helper()
	s.must(s.client.ProduceSync(s.t.Context(), records...).FirstErr())
}

func (s *scene) add(names ...string) {
	s.t.Helper()
	var records []*kgo.Record
	for _, name := range names {
		records = append(records, newJob(name, 0))
	}
	s.produce(records...)
}

// worker speaks the protocol of share sessions itself, so that nothing is prefetched or acknowledged unasked.
type worker struct {
	*scene
	group, name string
	topic       [16]byte
	broker      *kgo.Broker
	epoch       int32
	maxRecords  int32
	offsets     map[string]int64
	bytes       int // of the records in the last response
}

func (s *scene) worker(group, name string) *worker {
	client := s.Client(s.t)
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: new("jobs")}}
	response, err := request.RequestWith(s.t.Context(), client)
	s.must(err)
	return &worker{
		scene: s, group: group, name: name, topic: response.Topics[0].TopicID, maxRecords: 500,
		broker: client.Broker(int(s.Leader("jobs", 0))), offsets: map[string]int64{},
	}
}

// fetch returns the names of the jobs of one response, which waits at most for some time.
func (w *worker) fetch(wait time.Duration) (names []string) {
	w.t.Helper()
	r := kmsg.NewPtrShareFetchRequest()
	r.GroupID, r.MemberID, r.ShareSessionEpoch = &w.group, &w.name, w.epoch
	r.MaxWaitMillis, r.MinBytes, r.MaxBytes, r.MaxRecords = int32(wait.Milliseconds()), 1, 1<<20, w.maxRecords
	r.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: w.topic, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}}
	w.epoch++
	response, err := r.RequestWith(w.t.Context(), w.broker)
	if w.must(err); response.ErrorCode != 0 {
		w.t.Fatalf("the fetch got the error %d", response.ErrorCode)
	}
	for _, topic := range response.Topics {
		p, acquired := topic.Partitions[0], 0
		if w.bytes = len(p.Records); p.ErrorCode != 0 {
			w.t.Fatalf("the fetch got the error %d", p.ErrorCode)
		}
		for _, one := range p.AcquiredRecords {
			acquired += int(one.LastOffset-one.FirstOffset) + 1
		}
		fetched, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{},
			&kmsg.FetchResponseTopicPartition{RecordBatches: p.Records}, kgo.DefaultDecompressor(), nil)
		for _, record := range fetched.Records {
			names, w.offsets[string(record.Value)] = append(names, string(record.Value)), record.Offset
		}
		if w.must(fetched.Err); acquired != len(names) {
			w.t.Fatalf("got %d records for %d acquired offsets", len(names), acquired)
		}
	}
	return names
}

// gets checks the next response, and returns how long it has taken. Without names, nothing may come for a while.
func (w *worker) gets(want ...string) time.Duration {
	w.t.Helper()
	began, wait := time.Now(), 4*time.Minute
	if len(want) == 0 {
		wait = 100 * time.Millisecond
	}
	if got := w.fetch(wait); fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Fatalf("got the jobs %v, want %v", got, want)
	}
	return time.Since(began)
}

func (w *worker) tryAck(status kgo.AckStatus, name, cause string) int16 {
	w.t.Helper()
	batch := kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
		FirstOffset: w.offsets[name], LastOffset: w.offsets[name], AcknowledgeTypes: []int8{int8(status)},
	}
	if cause != "" {
		admintag.SetRejectCause(&batch.UnknownTags, cause)
	}
	p := kmsg.ShareAcknowledgeRequestTopicPartition{}
	p.AcknowledgementBatches = append(p.AcknowledgementBatches, batch)
	r := kmsg.NewPtrShareAcknowledgeRequest()
	r.GroupID, r.MemberID, r.ShareSessionEpoch = &w.group, &w.name, w.epoch
	r.Topics = []kmsg.ShareAcknowledgeRequestTopic{{TopicID: w.topic, Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{p}}}
	w.epoch++
	response, err := r.RequestWith(w.t.Context(), w.broker)
	w.must(err)
	return response.Topics[0].Partitions[0].ErrorCode
}

func (w *worker) ack(status kgo.AckStatus, names ...string) {
	w.t.Helper()
	for _, name := range names {
		if code := w.tryAck(status, name, ""); code != 0 {
			w.t.Fatalf("the acknowledgement of %s got the error %d", name, code)
		}
	}
}
