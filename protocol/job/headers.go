package job

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	// DeliverAt is the header with the time before which a job is not delivered.
	DeliverAt = "chronik.deliver.at"
	// DeliverTo is the header with the only group that gets a job, if the queue has several.
	DeliverTo = "chronik.deliver.to"
)

// The headers by which a dead letter names its origin. They are those of Kafka (KIP-1191).
const (
	LetterPrefix     = "__dlq.errors."
	LetterTopic      = LetterPrefix + "topic"
	LetterPartition  = LetterPrefix + "partition"
	LetterOffset     = LetterPrefix + "offset"
	LetterGroup      = LetterPrefix + "group"
	LetterDeliveries = LetterPrefix + "delivery.count"
	LetterMessage    = LetterPrefix + "message"
)

// minEpochMillis is a time in 1973. A smaller number is a delay, or counts seconds, and would be due at once.
const minEpochMillis = 100_000_000_000

// maxShownBytes bounds the part of a bad value that an error repeats.
const maxShownBytes = 40

// Due returns the time of the last DeliverAt header in Unix milliseconds, rounded up, or 0 if there is none.
func Due(headers []batch.RecordHeader) (int64, error) {
	value, found := last(headers, DeliverAt)
	if !found {
		return 0, nil
	}
	text := strings.TrimSpace(string(value))
	if millis, err := strconv.ParseInt(text, 10, 64); err == nil && millis >= minEpochMillis {
		return millis, nil
	}
	// RFC 3339 allows lower case, and a space between date and time.
	at, err := time.Parse(time.RFC3339, strings.Replace(strings.ToUpper(text), " ", "T", 1))
	if err != nil {
		return 0, fmt.Errorf("the header %s is %q, and must be a time like 2030-01-31T09:00:00Z, or the "+
			"milliseconds since 1970 as text", DeliverAt, value[:min(len(value), maxShownBytes)])
	}
	return at.Add(time.Millisecond - 1).UnixMilli(), nil
}

// IsFor reports whether a group gets a job with these headers.
func IsFor(headers []batch.RecordHeader, group string) bool {
	only, found := last(headers, DeliverTo)
	return !found || string(only) == group
}

func last(headers []batch.RecordHeader, key string) (value []byte, found bool) {
	for _, h := range headers {
		if h.Key == key {
			value, found = h.Value, true
		}
	}
	return value, found
}
