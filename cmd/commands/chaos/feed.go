package chaos

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/textfile"
)

const (
	// burstPause is the time between two bursts of the feed. A fetch then returns several records, so that a
	// fault can fall between them.
	burstPause = 500 * time.Millisecond
	// feedKeys is the number of keys of the generated feed.
	feedKeys = 10
	// stepTime is about how long a step of a schedule takes. The lines of a file are spread over all steps.
	stepTime = 4 * time.Second
	// linesPerFault lets most faults find the program at work.
	linesPerFault = 20
	// maxFeedBytes bounds --feed-file.
	maxFeedBytes = 64 << 20
)

// record is a record of the feed, or a line that a command has printed.
type record struct{ key, value []byte }

// generated gives each seed ids of its own, far from those of a counter. Otherwise the primary keys of a
// table, or the rows of another run, could pass for the records of the feed.
func generated(seed, index int) record {
	id := (seed%1000+1)*1_000_000 + index + 1
	key := fmt.Append(nil, "customer-", id%feedKeys)
	return record{key, fmt.Appendf(nil, `{"id":%d,"customer":%q,"amount":%d}`, id, key, 1+id*37%100)}
}

func readFeedFile(path, separator string) ([]record, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("--feed-file: %w", err)
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxFeedBytes+1))
	if err != nil {
		return nil, fmt.Errorf("--feed-file: %w", err)
	}
	if len(text) > maxFeedBytes {
		return nil, fmt.Errorf("--feed-file: %s has more than %d MiB", path, maxFeedBytes>>20)
	}
	records, err := splitLines(bytes.NewReader(text), separator)
	if err == nil && len(records) == 0 {
		err = fmt.Errorf("%s is empty", path)
	}
	if err != nil {
		return nil, fmt.Errorf("--feed-file: %w", err)
	}
	return records, nil
}

// checkFile refuses a file with which a verdict would mislead.
func (p *campaign) checkFile() error {
	if len(p.file) < len(p.enabled) {
		return fmt.Errorf("--feed-file has fewer lines than there are faults, so the program would be idle; "+
			"give it about %d", linesPerFault*p.Faults)
	}
	if len(p.file) < linesPerFault*len(p.enabled) {
		p.warn("--feed-file has only %d lines, so a fault often finds the program idle. Give it about %d.",
			len(p.file), linesPerFault*p.Faults)
	}
	if p.Expect == "" && p.Result == "" {
		return nil
	}
	isTaken := map[string]bool{}
	for _, line := range p.file {
		id := p.sentID.of(line)
		if isTaken[id] {
			return fmt.Errorf("--feed-file has the id %.80q twice; name a unique field with --id, or use --check", id)
		}
		isTaken[id] = true
	}
	return nil
}

// splitLines returns the lines that are not blank. With a separator, each begins with its key.
func splitLines(from io.Reader, separator string) (records []record, err error) {
	text, err := io.ReadAll(from)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	number := 0
	for line := range bytes.Lines(text) {
		number++
		next, found := record{value: bytes.TrimSpace(line)}, true
		if len(next.value) == 0 {
			continue
		}
		if separator != "" {
			if next.key, next.value, found = bytes.Cut(next.value, []byte(separator)); !found {
				return nil, fmt.Errorf("line %d has no %q", number, separator)
			}
		}
		records = append(records, next)
	}
	return records, err
}

// feed writes the input of the program with an idempotent producer.
type feed struct {
	isExhausted atomic.Bool // All lines of the file are written.
	stop        context.CancelFunc
	stopped     chan struct{}

	// The goroutine of the feed owns these until stopped is closed.
	records []record
	seconds []float64 // has the time at which each record was sent, since the feed began

	mu  sync.Mutex
	err error
}

// at returns a record of the feed, or false past the end of the file.
func (r *run) at(index int) (record, bool) {
	if r.file == nil {
		return generated(r.schedule.Seed, index), true
	}
	if index >= len(r.file) {
		return record{}, false
	}
	return r.file[index], true
}

func (r *run) startFeed() {
	if r.Feed == "" {
		return
	}
	rate := float64(r.Rate)
	if r.file != nil {
		rate = min(rate, float64(len(r.file))/(float64(r.Faults)*stepTime.Seconds()))
	}
	ctx, stop := context.WithCancel(r.ctx)
	r.feed.stop, r.feed.stopped = stop, make(chan struct{})
	r.timeline.Add("start the feed of %s", r.Feed)
	r.tasks.Go(func() {
		defer close(r.feed.stopped)
		for begun, bursts := time.Now(), 1.0; ctx.Err() == nil; bursts++ {
			r.feedUpTo(max(1, int(bursts*rate*burstPause.Seconds())), time.Since(begun).Seconds())
			_ = backoff.Sleep(ctx, burstPause) // The loop notices the end of ctx.
		}
		if 2*len(r.feed.records) < len(r.file) && r.ctx.Err() == nil && len(r.schedule.Enabled) == r.Faults {
			r.warn("Most lines of --feed-file were fed only after the faults. Raise --rate or --faults.")
		}
		r.feedUpTo(len(r.file), 0)
	})
}

func (r *run) feedUpTo(count int, seconds float64) {
	f := &r.feed
	for len(f.records) < count && r.ctx.Err() == nil {
		next, found := r.at(len(f.records))
		if !found {
			f.isExhausted.Store(true)
			return
		}
		f.records, f.seconds = append(f.records, next), append(f.seconds, seconds)
		r.client.Produce(r.ctx, &kgo.Record{Topic: r.Feed, Key: next.key, Value: next.value}, f.onResponse)
	}
}

func (f *feed) onResponse(_ *kgo.Record, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.err = cmp.Or(f.err, err)
}

// endFeed writes the rest of the file, and returns when all records are acknowledged.
func (r *run) endFeed() error {
	ctx, cancel := context.WithTimeout(r.ctx, clusterTime)
	defer cancel()
	r.feed.stop()
	select {
	case <-r.feed.stopped:
		r.feed.onResponse(nil, r.client.Flush(ctx))
	case <-ctx.Done():
		r.feed.onResponse(nil, ctx.Err())
	}
	r.feed.mu.Lock()
	defer r.feed.mu.Unlock()
	if r.feed.err != nil {
		return fmt.Errorf("cannot feed the topic %q: %w", r.Feed, r.feed.err)
	}
	return nil
}
