package produce

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/protocol/job"
)

// maxScheduled is the number of scheduled jobs in a partition from which further ones are refused.
const maxScheduled = 2_000_000

// checkJobs validates the due times in a batch for a work queue. now is in Unix milliseconds.
func checkJobs(b batch.Batch, replica *partition.Replica, queue *kafkaconfig.Queue, now int64) error {
	var refused []batch.RecordError
	var index int32
	isScheduled := false
	err := b.Records(func(r batch.Record) bool {
		due, err := job.Due(r.Headers)
		if due > now+queue.MaxDelay.Milliseconds() {
			err = fmt.Errorf("the header %s is %s, which is further ahead than %s=%d allows", job.DeliverAt,
				time.UnixMilli(due).UTC().Format(time.RFC3339), kafkaconfig.QueueMaxDelay, queue.MaxDelay.Milliseconds())
		}
		if err != nil {
			refused = append(refused, batch.RecordError{Index: index, Message: err.Error()})
		}
		index, isScheduled = index+1, isScheduled || due > now
		return len(refused) < batch.MaxRecordErrors
	})
	switch {
	case err != nil:
		return err
	case refused != nil:
		return &batch.RecordsError{
			Cause: protocol.Errorf(protocol.InvalidRecord, "%s", refused[0].Message), Records: refused,
		}
	case !isScheduled:
		return nil
	}
	for _, status := range replica.ShareStatuses {
		if status.Jobs.Scheduled >= maxScheduled {
			return protocol.Errorf(protocol.PolicyViolation, "%s has %d scheduled jobs, and takes no more; "+
				"add partitions", replica.Name(), maxScheduled)
		}
	}
	return nil
}
