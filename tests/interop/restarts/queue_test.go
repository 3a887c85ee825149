package restarts

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/queuemodel"
)

const (
	queueBackoff = 500 * time.Millisecond
	// A batch has several jobs of each key, so a response can have only a part of it.
	jobsPerBatch, jobKeys = 100, 40
)

var codecs = []kgo.CompressionCodec{
	kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(),
	kgo.ZstdCompression(),
}

// queue is a cluster with an ordered work queue, and the workers of one library.
type queue struct {
	*lab.Cluster
	t          *testing.T
	library    library
	random     *rand.Rand
	transcript *log.Logger
	producers  []*kgo.Client // one for each codec
	workers    []*worker

	mu      sync.Mutex
	jobs    map[string]*job // by content
	held    *job            // Its first delivery gets no verdict before the next kill.
	holder  *worker         // who waits for that verdict
	failure error           // the first one
}

// job is released a number of times, and then accepted or rejected.
type job struct {
	queuemodel.Fate
	releases int32
	ending   string
}

func (j *job) verdict(count int32) string {
	if count <= j.releases {
		return "release"
	}
	return j.ending
}

func TestQueueKeepsItsRulesThroughKills(t *testing.T) {
	t.Logf("seed %d", *seed)
	for _, name := range []string{"java", "librdkafka", "franz"} {
		if slices.Contains(strings.Split(*selected, ","), name) {
			t.Run(name, func(t *testing.T) { startQueue(t, library{name: name}).run() })
		}
	}
}

func startQueue(t *testing.T, l library) *queue {
	file, err := os.Create(filepath.Join(logDirectory(t), l.name+".log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() }) // The transcript only helps to explain a failure.
	q := &queue{
		Cluster: lab.New(t, lab.Options{Binary: program, Nodes: 3}), t: t, library: l,
		jobs: map[string]*job{}, random: rand.New(rand.NewPCG(*seed, 0)),
		transcript: log.New(file, "", log.Lmicroseconds),
	}
	q.StartAll()
	q.await("the queue is created", func() error {
		_, err := q.command("create", "jobs", "--group", "workers", "--ordered",
			"--backoff", queueBackoff.String())
		return err
	})
	for _, codec := range codecs {
		q.producers = append(q.producers, q.Client(q.Node(1), kgo.DefaultProduceTopic("jobs"),
			kgo.ProducerBatchCompression(codec), kgo.ManualFlushing()))
	}
	return q
}

func (q *queue) run() {
	for range 3 {
		q.startWorker()
	}
	q.awaitAllWorkers()
	q.strike("a worker is killed", func(holder *worker) {
		holder.Kill()
		q.startWorker()
	})
	var leader *lab.Node
	q.strike("the leader is killed", func(*worker) {
		leader = q.Node(q.AwaitInSync(lab.Patience, "jobs")["jobs"][0].Leader)
		leader.Kill()
	})
	leader.Start()
	q.strike("all nodes are killed", func(*worker) {
		for _, n := range q.Nodes {
			n.Kill()
		}
		q.StartAll()
	})
	q.awaitAllWorkers()
	q.await("the queue is empty", q.checkEmpty)
	for _, w := range q.workers {
		w.Kill()
	}
	q.checkJobs()
}

// strike produces a batch with each codec, and calls kill while a worker has a job from the middle of them.
// It returns when that job has been delivered again.
func (q *queue) strike(what string, kill func(holder *worker)) {
	for i, producer := range q.producers {
		q.produce(producer, jobsPerBatch, i == len(q.producers)/2)
	}
	q.await("a worker has the held job", q.locked(func() bool { return q.holder != nil }))
	q.transcript.Print(what)
	kill(q.holder)
	q.mu.Lock()
	if !q.holder.WasEnded() {
		q.holder.answer()
	}
	q.holder = nil
	q.mu.Unlock()
	q.await("the held job is back after "+what, q.locked(func() bool {
		return len(q.held.Deliveries) > 1 || q.held.Deliveries[0].Count > 1 // The latter was not released.
	}))
}

// awaitAllWorkers adds jobs until each living worker has got another one.
func (q *queue) awaitAllWorkers() {
	for _, w := range q.workers {
		q.mu.Lock()
		before := len(w.got)
		q.mu.Unlock()
		hasWorked := q.locked(func() bool { return w.WasEnded() || len(w.got) > before })
		q.await(fmt.Sprintf("worker %d gets a job", w.id), func() error {
			err := hasWorked()
			if err != nil {
				q.produce(q.producers[0], 3, false)
			}
			return err
		})
	}
}

// produce writes one batch. If holds is set, its first job becomes the held one.
func (q *queue) produce(producer *kgo.Client, count int, holds bool) {
	ctx, cancel := context.WithTimeout(q.t.Context(), lab.Patience)
	defer cancel()
	for i := range count {
		q.mu.Lock()
		j, record := q.newJob()
		if q.jobs[content(record)] = j; holds && i == 0 {
			q.held, j.releases = j, 1 // So it comes back even if the kill leaves its lock intact.
		}
		q.mu.Unlock()
		producer.Produce(ctx, record, func(_ *kgo.Record, err error) {
			q.mu.Lock()
			defer q.mu.Unlock()
			if q.failure = cmp.Or(q.failure, err); err == nil {
				j.Acked = time.Now().UnixMilli()
			}
		})
	}
	if err := producer.Flush(ctx); err != nil {
		q.t.Fatalf("produce: %v", err)
	}
}

// newJob schedules every third job, in both spellings of a time.
func (q *queue) newJob() (*job, *kgo.Record) {
	j := &job{releases: []int32{0, 0, 0, 0, 0, 0, 0, 1, 1, 2}[q.random.IntN(10)], ending: "accept"}
	j.Name, j.Key = fmt.Sprint("job-", len(q.jobs)), fmt.Sprint("key-", q.random.IntN(jobKeys))
	if q.random.IntN(10) == 0 {
		j.ending = "reject"
	}
	record := kgo.KeyStringRecord(j.Key, strings.Repeat(j.Name+"/", 1+q.random.IntN(100)))
	record.Headers = []kgo.RecordHeader{{Key: "name", Value: []byte(j.Name)}}
	if q.random.IntN(3) == 0 {
		j.Due = time.Now().UnixMilli() + q.random.Int64N(15_000) - 1000
		spellings := []string{strconv.FormatInt(j.Due, 10), time.UnixMilli(j.Due).Format(time.RFC3339Nano)}
		due := kgo.RecordHeader{Key: "chronik.deliver.at", Value: []byte(spellings[q.random.IntN(2)])}
		record.Headers = append(record.Headers, due)
	}
	return j, record
}

// content returns a record as a worker prints it, without the headers that a dead letter gains.
func content(record *kgo.Record) string {
	var headers []string
	for _, header := range record.Headers {
		if !strings.HasPrefix(header.Key, "__dlq.") {
			headers = append(headers, header.Key+"="+string(header.Value))
		}
	}
	return fmt.Sprintf("%s %s %s", record.Key, strings.Join(headers, ","), record.Value)
}

// await returns when check passes. It fails the test as soon as a worker has failed.
func (q *queue) await(what string, check func() error) {
	q.t.Helper()
	begun := time.Now()
	q.Until(lab.Patience, "waiting until "+what, func(context.Context) error {
		q.mu.Lock()
		failure := q.failure
		q.mu.Unlock()
		for _, w := range q.workers {
			if w.HasExited() && !w.WasEnded() {
				failure = fmt.Errorf("worker %d has ended: %v\n%s", w.id, w.Err(), w.Tail())
			}
		}
		return cmp.Or(lab.Permanent(failure), check())
	})
	q.t.Logf("%s: %s", what, time.Since(begun).Round(time.Millisecond))
}

// locked returns a check of a condition that needs the mutex.
func (q *queue) locked(condition func() bool) func() error {
	return func() error {
		q.mu.Lock()
		defer q.mu.Unlock()
		if !condition() {
			return errors.New("it has not happened")
		}
		return nil
	}
}

// command runs chronik-server queue.
func (q *queue) command(arguments ...string) (string, error) {
	output, err := q.Node(1).Command(append([]string{"queue"}, arguments...)...)
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, output)
	}
	return output, nil
}

func (q *queue) checkEmpty() error {
	output, err := q.command("show", "jobs", "--json")
	var shown []struct{ Ready, Running, Waiting, Unread int }
	if err := cmp.Or(err, json.Unmarshal([]byte(output), &shown)); err != nil {
		return err
	}
	if len(shown) != 1 || shown[0].Ready+shown[0].Running+shown[0].Waiting+shown[0].Unread > 0 {
		return fmt.Errorf("it shows %+v", shown)
	}
	return nil
}

// read calls each for all records of a topic. Each must have the content of a job.
func (q *queue) read(topic string, each func(*kgo.Record, *job)) {
	client, left := q.Client(q.Node(1), kgo.ConsumeTopics(topic)), int64(0)
	q.Until(lab.Patience, "the end of "+topic, func(ctx context.Context) error {
		ends, err := kadm.NewClient(client).ListEndOffsets(ctx, topic)
		left = ends[topic][0].Offset
		return cmp.Or(err, ends.Error())
	})
	ctx, cancel := context.WithTimeout(q.t.Context(), lab.Patience)
	defer cancel()
	for left > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			q.t.Fatalf("%d records of %s are unread: %v", left, topic, err)
		}
		for record := range fetches.RecordsAll() {
			j := q.jobs[content(record)]
			if left--; j == nil {
				q.t.Fatalf("%s has a job that nobody has produced: %s", topic, content(record))
			}
			each(record, j)
		}
	}
}

// checkJobs compares what the workers have seen with the rules and the topics. All workers must have ended.
func (q *queue) checkJobs() {
	used := map[uint8]bool{}
	q.read("jobs", func(record *kgo.Record, j *job) {
		j.IsStored, j.Offset, j.Appended = true, record.Offset, record.Timestamp.UnixMilli()
		used[record.Attrs.CompressionType()] = true
	})
	q.read("dlq.jobs", func(record *kgo.Record, j *job) {
		j.DeadAt = cmp.Or(j.DeadAt, record.Timestamp.UnixMilli())
	})
	if len(used) != len(codecs) || q.failure != nil {
		q.t.Errorf("the log has the codecs %v; the first failure is %v", used, q.failure)
	}
	var fates []*queuemodel.Fate
	for _, j := range q.jobs {
		// If a client dropped a job each time, the model would be content with its dead letter.
		if fates = append(fates, &j.Fate); len(j.Deliveries) == 0 {
			q.t.Errorf("no worker has seen %+v", j.Fate)
		}
	}
	for _, rule := range queuemodel.Check(fates, true, queueBackoff) {
		q.t.Error(rule)
	}
	deliveries, backoffs := 0, 0
	for _, w := range q.workers {
		for _, d := range w.got {
			if d.position != fmt.Sprint(d.job.Offset, d.job.Appended) {
				q.t.Errorf("worker %d got the offset and timestamp %s for %+v", w.id, d.position, d.job.Fate)
			}
			if deliveries++; d.noted().Released != 0 {
				backoffs++
			}
		}
	}
	if backoffs == 0 {
		q.t.Error("no release was confirmed, so no backoff was checked")
	}
	q.t.Logf("checked %d jobs, %d deliveries and %d backoffs", len(fates), deliveries, backoffs)
}
