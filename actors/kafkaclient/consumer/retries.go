package consumer

import (
	"slices"
	"time"
)

const (
	// shrinkFactor divides the size of a batch that has failed again. Five failures isolate one of 1,000.
	shrinkFactor = 8
	// Without Options.MaxAttempts, a record is given up when it has failed alone defaultAttempts times and
	// for defaultPatience. So an outage of five minutes sends no record to the dead-letter topic.
	defaultAttempts = 5
	defaultPatience = 6 * time.Minute
)

// retries has the failed deliveries of the unfinished records of a partition, and is nil if there are none.
// It is immutable, because the member keeps it for the next partition actor.
type retries struct {
	batches []failedBatch
	// Up to the offset last, where the latest failed batch has ended, a batch has at most limit records. The
	// limit is 0 when the partition is past that offset.
	last  int64
	limit int
	suspect
}

// failedBatch counts the failures of the batches that have ended at the same offset.
type failedBatch struct {
	last     int64
	failures int
}

// suspect is the first unfinished record, once it has failed in a batch of its own.
type suspect struct {
	offset   int64
	failures int
	since    time.Time
	givenUp  error // the cause, if the next step is to write the record to the dead-letter topic
	writeErr error // why the last such write has failed
}

// attempt returns the number of the next delivery of the first unfinished record.
func (r *retries) attempt() int {
	attempt := 1
	if r != nil {
		for _, b := range r.batches {
			attempt += b.failures
		}
	}
	return attempt
}

// failing reports whether the latest failed batch has unfinished records.
func (r *retries) failing() bool { return r != nil && r.limit > 0 }

func (r *retries) clone() *retries {
	if r == nil {
		return new(retries)
	}
	next := *r
	next.batches = slices.Clone(r.batches)
	return &next
}

// afterFailure counts a failed batch of count records up to the offset last. Most failures pass, so the first
// one does not shrink the batch.
func (r *retries) afterFailure(last int64, count int) *retries {
	next := r.clone()
	if next.last, next.limit = last, count; r != nil {
		next.limit = (count + shrinkFactor - 1) / shrinkFactor
	}
	at := slices.IndexFunc(next.batches, func(b failedBatch) bool { return b.last == last })
	if at < 0 {
		at, next.batches = len(next.batches), append(next.batches, failedBatch{last: last})
	}
	next.batches[at].failures++
	return next
}

// afterBlame counts a failure that the record at offset has caused alone, and gives it up at the limit.
func (r *retries) afterBlame(o *Options, offset int64, cause error, now time.Time) *retries {
	next := r.clone()
	if next.failures == 0 || next.offset != offset {
		next.suspect = suspect{offset: offset, since: now}
	}
	next.failures++
	exhausted := next.failures >= o.MaxAttempts
	if o.MaxAttempts == 0 {
		exhausted = next.failures >= defaultAttempts && now.Sub(next.since) >= defaultPatience
	}
	if exhausted && o.DeadLetterTopic != "" {
		next.givenUp = cause
	}
	return next
}

// afterWriteError notes that the dead-letter topic has not taken the record at offset. The child gets another
// attempt before the next write, because it may have recovered.
func (r *retries) afterWriteError(offset int64, err error) *retries {
	next := r.clone()
	next.offset, next.givenUp, next.writeErr = offset, nil, err
	return next
}

// advanced forgets the records before an offset.
func (r *retries) advanced(offset int64) *retries {
	if r == nil {
		return nil
	}
	next := r.clone()
	next.batches = slices.DeleteFunc(next.batches, func(b failedBatch) bool { return b.last < offset })
	if len(next.batches) == 0 {
		return nil
	}
	if next.last < offset {
		next.limit = 0
	}
	if next.offset < offset {
		next.suspect = suspect{}
	}
	return next
}
