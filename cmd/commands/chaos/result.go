package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/jq"
)

// identifier finds the id by which a record of the result is matched with one that was sent. It is safe for
// concurrent use.
type identifier struct {
	mu      sync.Mutex
	program *jq.Program
}

func newIdentifier(flag, expression string) (*identifier, error) {
	program, err := jq.Compile(jq.Options{
		Columns: []string{"id=(" + expression + ")"}, Limits: jq.Limits{Bytes: 1 << 30, Time: time.Minute},
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %s", flag, strings.TrimPrefix(err.Error(), "columns: "))
	}
	return &identifier{program: program}, nil
}

// of returns the result of the expression, or the whole value if there is none. So a line that is only an id
// needs no expression of its own.
func (i *identifier) of(r record) string {
	i.mu.Lock()
	defer i.mu.Unlock()
	_, cells, err := i.program.Evaluate(&kgo.Record{Key: r.key, Value: r.value}, jq.Decoded{}, jq.Decoded{})
	if err != nil || cells[0].Err != nil || cells[0].IsNull() {
		return strings.TrimSpace(string(r.value))
	}
	return cells[0].Text
}

// topicReader reads the committed records of the topic of --expect.
type topicReader struct {
	client  *kgo.Client
	topic   string
	next    map[int32]int64
	records map[int32][]record
}

func (r *run) newTopicReader() (*topicReader, error) {
	client, err := r.newClient(kgo.ConsumeTopics(r.Expect), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.KeepControlRecords(), kgo.FetchMaxWait(500*time.Millisecond))
	return &topicReader{client, r.Expect, map[int32]int64{}, map[int32][]record{}}, err
}

// read returns all records up to the last stable offsets of this moment, one partition after the other.
func (t *topicReader) read(ctx context.Context) (records []record, err error) {
	ctx, cancel := context.WithTimeout(ctx, clusterTime)
	defer cancel()
	ends, err := kadm.NewClient(t.client).ListCommittedOffsets(ctx, t.topic)
	if err == nil {
		err = ends.Error()
	}
	for index, end := range ends[t.topic] {
		for err == nil && t.next[index] < end.Offset {
			t.client.PollFetches(ctx).EachRecord(t.add)
			err = ctx.Err()
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read the topic %q: %w", t.topic, err)
	}
	for _, index := range slices.Sorted(maps.Keys(t.records)) {
		records = append(records, t.records[index]...)
	}
	return records, nil
}

func (t *topicReader) add(r *kgo.Record) {
	if t.next[r.Partition] = r.Offset + 1; !r.Attrs.IsControl() {
		t.records[r.Partition] = append(t.records[r.Partition], record{r.Key, r.Value})
	}
}

// awaitTransactions returns when no transaction is open in the topic of --expect. One that a killed process
// has left hides all later records until its timeout.
func (r *run) awaitTransactions() error {
	admin := kadm.NewClient(r.client)
	if r.Expect == "" || r.await(clusterTime+r.Patience, func() bool {
		ctx, cancel := context.WithTimeout(r.ctx, armedTime)
		defer cancel()
		ends, endErr := admin.ListEndOffsets(ctx, r.Expect)
		stable, stableErr := admin.ListCommittedOffsets(ctx, r.Expect)
		for index, end := range ends[r.Expect] {
			if stable[r.Expect][index].Offset < end.Offset {
				return false
			}
		}
		return errors.Join(endErr, stableErr, ends.Error(), stable.Error()) == nil
	}) {
		return nil
	}
	return fmt.Errorf("a transaction stays open in the topic %q; lower transaction.timeout.ms", r.Expect)
}

// isCaughtUp reports whether the program has finished, or its groups have committed the whole feed.
func (r *run) isCaughtUp() bool { return r.hasFinished() || r.lag() == 0 }

// awaitCommits returns when the program has caught up, or has committed nothing for the time of --patience.
func (r *run) awaitCommits() {
	for least := int64(unknownLag); least > 0; {
		hasProgressed := r.await(r.Patience, func() bool {
			before := least
			least = min(least, r.lag())
			return least < before || r.hasFinished()
		})
		if !hasProgressed || r.hasFinished() {
			return
		}
	}
}

const unknownLag = math.MaxInt64

// lag returns how many records of the feed the groups of the program have not committed.
func (r *run) lag() (lag int64) {
	ctx, cancel := context.WithTimeout(r.ctx, armedTime)
	defer cancel()
	admin, hasReader := kadm.NewClient(r.client), false
	ends, err := admin.ListEndOffsets(ctx, r.Feed)
	if err != nil || ends.Error() != nil {
		return unknownLag
	}
	for group := range r.groups.Range {
		committed, err := admin.FetchOffsets(ctx, group.(string))
		if err != nil {
			return unknownLag
		}
		if len(committed[r.Feed]) == 0 {
			continue
		}
		hasReader = true
		for index, end := range ends[r.Feed] {
			lag += max(0, end.Offset-committed[r.Feed][index].At)
		}
	}
	if !hasReader {
		return unknownLag
	}
	return lag
}
