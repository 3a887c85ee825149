package admintag

import (
	"cmp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// JobsTag on a partition of a ListOffsets request for the latest offset has the name of a share group. The
// answer has it with the Jobs of that group, once the leader has begun to count them.
const JobsTag JSONTag = tag + 26

// RecordsTag on a partition of a ListOffsets request for the latest offset adds the number of its records to
// the answer. Unlike the difference of two offsets, that number leaves out what a restore has skipped.
const RecordsTag JSONTag = tag + 27

// Jobs counts the unfinished jobs of one group in a partition of a work queue.
type Jobs struct {
	Ready     int64 `json:"ready"`
	Running   int64 `json:"running"`
	Scheduled int64 `json:"scheduled"`
	Retrying  int64 `json:"retrying"` // in their backoff
	Blocked   int64 `json:"blocked"`  // behind another job of their key
	// Unread counts the offsets at the end of the log that the leader has not looked at, because enough jobs
	// are ready, or because it is still reading.
	Unread int64 `json:"unread"`
	// IsReading says that the leader is reading them, so that the counts are about to change.
	IsReading bool `json:"reading,omitempty"`
	// Oldest is since when the oldest unfinished job is due, in Unix milliseconds, or 0 if none is due.
	Oldest int64 `json:"oldest,omitempty"`
}

// Waiting returns how many jobs cannot be delivered yet.
func (j Jobs) Waiting() int64 { return j.Scheduled + j.Retrying + j.Blocked }

// Age returns for how long the oldest unfinished job has been due, or 0.
func (j Jobs) Age(now time.Time) time.Duration {
	if j.Oldest == 0 {
		return 0
	}
	return max(0, now.Sub(time.UnixMilli(j.Oldest)))
}

// Plus returns the counts of two partitions together.
func (j Jobs) Plus(other Jobs) Jobs {
	oldest := min(cmp.Or(j.Oldest, other.Oldest), cmp.Or(other.Oldest, j.Oldest))
	return Jobs{
		j.Ready + other.Ready, j.Running + other.Running, j.Scheduled + other.Scheduled,
		j.Retrying + other.Retrying, j.Blocked + other.Blocked, j.Unread + other.Unread,
		j.IsReading || other.IsReading, oldest,
	}
}

const (
	// rejectCauseTag is a tagged field of an acknowledgement batch that rejects records. Its text becomes the
	// message of their dead letters.
	rejectCauseTag = tag + 25
	maxCauseBytes  = 1024
)

// SetRejectCause adds a cause to an acknowledgement batch. It shortens a long one.
func SetRejectCause(tags *kmsg.Tags, cause string) {
	tags.Set(rejectCauseTag, []byte(shortened(cause)))
}

// RejectCause returns the cause in an acknowledgement batch, or "".
func RejectCause(tags *kmsg.Tags) (cause string) {
	tags.Each(func(number uint32, value []byte) {
		if number == rejectCauseTag {
			cause = shortened(string(value[:min(len(value), maxCauseBytes)]))
		}
	})
	return cause
}

func shortened(cause string) string {
	return strings.ToValidUTF8(cause[:min(len(cause), maxCauseBytes)], "")
}
