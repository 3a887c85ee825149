package queues

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/internal/retriable"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/protocol/job"
)

// Replay moves the dead letters of a queue back into it, each to the partition that it came from.
//
// It deletes letters only after their jobs are acknowledged, so an interruption can repeat jobs, and loses
// none. A log can only be deleted from its start. So if other records precede a letter of the queue, they are
// appended to the dead-letter topic again.
type Replay struct {
	Topic string
	Group string // It may be empty if the queue has only one.
}

// replay is a Replay in progress, and its result.
type replay struct {
	Rules
	Replayed int64 `json:"replayed"`
	Kept     int64 `json:"kept"` // letters that stay, because they have no job, or one that is too large

	*cluster  `json:"-"`
	maxBytes  map[string]int32 // of a batch, for both topics
	leaders   *logreader.Leaders
	producer  *kgo.Client
	alone     *kgo.Client // for a record that fits into its topic only if it is compressed
	hasOthers bool        // The queue has other groups, which must not get the jobs again.
	hasSent   bool        // A record may have been written, even if its request has failed.
}

// Run replays the letters that are there when it begins.
func (q *Replay) Run(s *ops.Session) error {
	r, err := q.prepare(s)
	if err != nil {
		return err
	}
	starts, ends, err := r.logRanges(r.DeadLetters)
	for _, index := range slices.Sorted(maps.Keys(ends)) {
		if err == nil {
			err = r.partition(index, starts[index].Offset, ends[index].Offset)
		}
	}
	if err != nil && !r.hasSent {
		err = fmt.Errorf("the letters stay in %s: %w", r.DeadLetters, err)
	} else if err != nil {
		err = fmt.Errorf("the other letters stay in %s, and a repeated command may send some twice: %w",
			r.DeadLetters, err)
	} else if r.Kept > 0 {
		err = fmt.Errorf("%s in %s cannot be replayed, without the content of a job or too large for the queue",
			show.Counted(r.Kept, "letter", "letters"), r.DeadLetters)
	}
	if s.Context.Err() != nil {
		s.Note("The replay was interrupted; repeat it for the other letters.")
	}
	if s.JSON {
		return errors.Join(s.Value(r), err)
	}
	return errors.Join(s.Line("%s sent back to %s", show.Counted(r.Replayed, "job", "jobs"), r.Topic), err)
}

func (q *Replay) prepare(s *ops.Session) (*replay, error) {
	c, err := connect(s)
	if err != nil {
		return nil, err
	}
	found, err := c.find([]string{q.Topic})
	if err != nil {
		return nil, err
	}
	queue, member := kafkaconfig.QueueOf(found[q.Topic]), q.Group
	if member == "" && len(queue.Groups) == 1 {
		member = queue.Groups[0]
	}
	if !queue.Serves(member) {
		return nil, ops.Misuse("--group must be one of the groups of %s: %s", q.Topic,
			show.Text(strings.Join(queue.Groups, ", ")))
	}
	configs, err := c.describe(group(member))
	letters := configs[kafkaconfig.ShareDeadLetters]
	if err != nil || letters == "" {
		return nil, cmp.Or(err, group(member).failed(errors.New("it has no dead-letter topic")))
	}
	ofLetters, err := c.describe(topic(letters))
	if err != nil {
		return nil, explainMissing(letters, err)
	}
	if !slices.Contains(kafkaconfig.Elements(ofLetters[kafkaconfig.CleanupPolicy]), kafkaconfig.PolicyDelete) {
		return nil, topic(letters).failed(errors.New("replayed letters cannot be deleted under its cleanup.policy"))
	}
	r := &replay{Rules: rulesOf(q.Topic, member, queue, letters), cluster: c, hasOthers: len(queue.Groups) > 1}
	r.maxBytes = map[string]int32{q.Topic: maxBytesOf(found[q.Topic]), letters: maxBytesOf(ofLetters)}
	r.leaders = logreader.NewLeaders(c.client)
	manual := kgo.RecordPartitioner(kgo.ManualPartitioner())
	r.producer, err = s.Client(manual, kgo.ProducerLinger(0),
		kgo.ProducerBatchMaxBytesFn(func(topic string) int32 { return max(r.maxBytes[topic], minBatchBytes) }))
	if err == nil {
		r.alone, err = s.Client(manual, kgo.ProducerBatchMaxBytes(maxBatchBytes),
			kgo.ProducerBatchCompression(kgo.ZstdCompression()))
	}
	return r, err
}

func maxBytesOf(configs map[string]string) int32 {
	limit, _ := strconv.ParseInt(configs[kafkaconfig.MaxMessageBytes], 10, 32) // Brokers check it.
	return int32(min(limit, maxBatchBytes))
}

// The client takes limits for a batch between these.
const minBatchBytes, maxBatchBytes = 512, 90 << 20

// partition replays the letters between two offsets. A first pass finds the last one of the queue.
func (r *replay) partition(index int32, start, end int64) error {
	last := int64(-1)
	err := r.read(index, start, end, func(letters []*kgo.Record) error {
		for _, letter := range letters {
			if one, isOwn := r.jobOf(letter); one != nil {
				last = letter.Offset
			} else if isOwn {
				r.Kept++
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if last >= 0 { // A user who may not delete the letters must learn that before a job is sent.
		if err := r.deleteBelow(index, start); err != nil {
			return err
		}
	}
	return r.read(index, start, last+1, func(letters []*kgo.Record) error { return r.move(index, letters) })
}

// move sends the jobs of consecutive letters back, and then deletes the letters.
func (r *replay) move(index int32, letters []*kgo.Record) error {
	var waiting []*kgo.Record
	for _, letter := range letters {
		kept := &kgo.Record{
			Topic: r.DeadLetters, Partition: index, Timestamp: letter.Timestamp,
			Key: letter.Key, Value: letter.Value, Headers: letter.Headers,
		}
		one, _ := r.jobOf(letter)
		if one = cmp.Or(one, kept); r.fits(one) {
			waiting = append(waiting, one)
			continue
		}
		if err := r.send(r.producer, waiting...); err != nil {
			return err
		}
		waiting = nil
		err := r.send(r.alone, one)
		if errors.Is(err, kerr.MessageTooLarge) && one != kept {
			r.Kept, err = r.Kept+1, r.send(r.alone, kept)
		}
		if err != nil {
			return err
		}
	}
	if err := r.send(r.producer, waiting...); err != nil {
		return err
	}
	return r.deleteBelow(index, letters[len(letters)-1].Offset+1)
}

// fits reports whether a record fits into a batch of its topic without compression.
func (r *replay) fits(record *kgo.Record) bool {
	sized := batch.Record{Key: record.Key, Value: record.Value}
	for _, h := range record.Headers {
		sized.Headers = append(sized.Headers, batch.RecordHeader(h))
	}
	return 2*batch.HeaderSize+sized.MaxSize() <= int(r.maxBytes[record.Topic])
}

func (r *replay) send(producer *kgo.Client, records ...*kgo.Record) error {
	results := producer.ProduceSync(r.Context, records...)
	for _, result := range results {
		r.hasSent = r.hasSent || !errors.Is(result.Err, kerr.TopicAuthorizationFailed)
		if result.Err == nil && result.Record.Topic == r.Topic {
			r.Replayed++
		}
	}
	return results.FirstErr()
}

func (r *replay) deleteBelow(index int32, offset int64) error {
	var offsets kadm.Offsets
	offsets.AddOffset(r.DeadLetters, index, offset, -1)
	answers, err := r.admin.DeleteRecords(r.Context, offsets)
	return topic(r.DeadLetters).failed(cmp.Or(err, answers.Error()))
}

// read calls each with the records of a dead-letter partition between two offsets, a fetch at a time. It uses
// no franz-go consumer, which would wait for ever if the last offsets have no record, as after a restore.
func (r *replay) read(index int32, from, end int64, each func([]*kgo.Record) error) error {
	for from < end {
		letters, next, err := r.fetch(index, from)
		if err != nil {
			return topic(r.DeadLetters).failed(err)
		}
		from = next
		letters = slices.DeleteFunc(letters, func(letter *kgo.Record) bool { return letter.Offset >= end })
		if len(letters) == 0 {
			continue
		}
		if err := each(letters); err != nil {
			return err
		}
	}
	return nil
}

const (
	fetchBytes = 1 << 20
	// fetchTimeout is how long a replay repeats a fetch that fails or stays empty. Then it gives up.
	fetchTimeout = time.Minute
	fetchPause   = 200 * time.Millisecond
)

// fetch returns the letters from an offset on, which may be none, and the offset for the next fetch.
func (r *replay) fetch(index int32, from int64) (letters []*kgo.Record, next int64, err error) {
	options := logreader.Options{MaxBytes: fetchBytes, MaxWait: time.Second}
	for deadline := time.Now().Add(fetchTimeout); ; {
		var fetched logreader.Fetched
		err := r.leaders.Do(r.Context, r.DeadLetters, index, func(reader logreader.Reader) (err error) {
			fetched, err = reader.Fetch(r.Context, from, options)
			return err
		})
		if err == nil {
			return fetched.Records()
		}
		deadline = deadline.Add(fetched.Throttle)
		if !retriable.Error(err) || errors.Is(err, logreader.ErrRecreated) || time.Now().After(deadline) {
			return nil, from, err
		}
		if err := backoff.Sleep(r.Context, max(fetchPause, fetched.Throttle)); err != nil {
			return nil, from, err
		}
	}
}

// jobOf returns the job in a letter, or nil if it has none, or is from another queue or group. The job is due
// at once, and begins with its first delivery.
func (r *replay) jobOf(letter *kgo.Record) (one *kgo.Record, isOwn bool) {
	one, origin := &kgo.Record{Topic: r.Topic, Key: letter.Key, Value: letter.Value}, map[string]string{}
	for _, h := range letter.Headers {
		if strings.HasPrefix(h.Key, job.LetterPrefix) {
			origin[h.Key] = string(h.Value)
		} else if h.Key != job.DeliverAt && h.Key != job.DeliverTo {
			one.Headers = append(one.Headers, h)
		}
	}
	index, err := strconv.ParseInt(origin[job.LetterPartition], 10, 32)
	isOwn = err == nil && origin[job.LetterTopic] == r.Topic && origin[job.LetterGroup] == r.Group
	if !isOwn || letter.Key == nil && letter.Value == nil && len(letter.Headers) == len(origin) {
		return nil, isOwn
	}
	if one.Partition = int32(index); r.hasOthers {
		one.Headers = append(one.Headers, kgo.RecordHeader{Key: job.DeliverTo, Value: []byte(r.Group)})
	}
	return one, true
}
