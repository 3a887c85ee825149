package records

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/retriable"
)

// poller polls a consumer, and gives up on a partition that stays unreadable. By itself the consumer would
// retry for ever and say nothing.
type poller struct {
	client       *kgo.Client
	source       *source
	failing      map[topicPartition]failures
	decompressor decompressor
	paused       map[string][]int32 // see takeTurns
}

// failures has the times of the first and the last of a partition's consecutive errors.
type failures struct{ first, last time.Time }

// newPoller starts a consumer that holds little in memory, and that passes all errors on to the poller.
func newPoller(s *session.Session, source *source, options ...kgo.Opt) (p *poller, err error) {
	p = &poller{source: source, failing: map[topicPartition]failures{}}
	p.client, err = s.Client(append(options,
		kgo.FetchMaxBytes(readAhead/chunksAhead), kgo.FetchMaxPartitionBytes(largestChunk),
		kgo.MaxConcurrentFetches(chunksAhead), kgo.FetchMaxWait(longPoll), kgo.KeepRetryableFetchErrors(),
		kgo.WithDecompressor(&p.decompressor),
		// The consumer backs off after errUnpolled as after any error, by default for up to five seconds.
		kgo.RetryBackoffFn(func(int) time.Duration { return retryBackoff }),
		kgo.RequestRetries(int(retryTimeout/retryBackoff)),
	)...)
	return p, err
}

// poll waits up to most for records. It ignores the errors from which the consumer recovers.
func (p *poller) poll(ctx context.Context, most time.Duration) ([]*kgo.Record, error) {
	waiting, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	fetched := p.client.PollFetches(waiting)
	p.decompressor.unpolled.Store(0)
	p.takeTurns(fetched)
	fetched.EachPartition(func(part kgo.FetchTopicPartition) {
		if len(part.Records) > 0 {
			delete(p.failing, topicPartition{part.Topic, part.Partition})
		}
	})
	retried := false
	for _, problem := range fetched.Errors() {
		switch loss, isLoss := errors.AsType[*kgo.ErrDataLoss](problem.Err); {
		case waiting.Err() != nil && errors.Is(problem.Err, waiting.Err()), rejoins(problem.Err):
		case errors.Is(problem.Err, errUnpolled):
		case isLoss: // The consumer goes on where the records are lost. A group that stopped would never advance.
			p.source.noteLoss(loss)
		case !kerr.IsRetriable(problem.Err):
			return nil, problem.Err
		case p.source.isReplaced(ctx, problem.Topic, problem.Err):
			return nil, replaced(problem.Topic)
		case p.persists(problem):
			return nil, fmt.Errorf("read %s-%d: %w", problem.Topic, problem.Partition, withHint(problem.Err))
		default:
			retried = true
		}
	}
	if retried && fetched.NumRecords() == 0 { // The consumer does not back off after errors that it passes on.
		return nil, backoff.Sleep(ctx, retryBackoff)
	}
	return fetched.Records(), ctx.Err()
}

// takeTurns pauses the partitions that have delivered records while others got no memory for theirs.
// Otherwise the first partition of each fetch could take all of it for ever.
func (p *poller) takeTurns(fetched kgo.Fetches) {
	served, isStarved := map[string][]int32{}, false
	fetched.EachPartition(func(part kgo.FetchTopicPartition) {
		if len(part.Records) > 0 {
			served[part.Topic] = append(served[part.Topic], part.Partition)
		} else if errors.Is(part.Err, errUnpolled) {
			isStarved = true
		}
	})
	if isStarved {
		p.paused = p.client.PauseFetchPartitions(served)
	} else if len(p.paused) > 0 {
		p.client.ResumeFetchPartitions(p.paused)
		p.paused = nil
	}
}

// persists notes a retriable error, and reports whether its partition has been unreadable for too long. A
// missing leader does not count, since --follow is meant to outlast the restart of a cluster.
func (p *poller) persists(problem kgo.FetchError) bool {
	if err := problem.Err; !errors.Is(err, kerr.KafkaStorageError) && !errors.Is(err, kerr.CorruptMessage) &&
		!errors.Is(err, kerr.UnknownTopicID) {
		return false
	}
	at, now := topicPartition{problem.Topic, problem.Partition}, time.Now()
	p.source.noteRetry(fmt.Sprintf("%s-%d", at.topic, at.number), problem.Err)
	run := p.failing[at]
	if now.Sub(run.last) > retryTimeout {
		run.first = now
	}
	run.last = now
	p.failing[at] = run
	return now.Sub(run.first) > retryTimeout
}

// withHint adds the cause to an error for which Kafka's protocol does not carry it.
func withHint(err error) error {
	if errors.Is(err, kerr.UnknownTopicID) {
		return errors.New("its leader does not have the topic, which may have been deleted")
	}
	if errors.Is(err, kerr.KafkaStorageError) {
		return fmt.Errorf("the leader cannot read its disk or the bucket, and its log says why: %w", err)
	}
	return err
}

// rejoins reports whether an error only says that the consumer is out of its group for a moment.
func rejoins(err error) bool {
	_, out := errors.AsType[*kgo.ErrGroupSession](err)
	return out && (retriable.Error(err) || isFenced(err))
}

// isFenced reports whether the coordinator has removed the member from the group, as after its machine was
// suspended.
func isFenced(err error) bool {
	return errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.IllegalGeneration)
}
