package produce

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
)

// errTimedOut is the error of an append that was not answered in time.
var errTimedOut = fmt.Errorf("append was not answered in time: %w", context.DeadlineExceeded)

// partitionError is the error of one partition as it appears in a Produce response.
type partitionError struct {
	code    protocol.Code
	message *string
	records []kmsg.ProduceResponseTopicPartitionErrorRecord
	early   bool // rejected before the log was consulted
}

// partitionErrorOf maps the errors of raft groups to Kafka's retriable codes; protocol.CodeOf maps all
// others.
//
//	not the leader, or no longer      NOT_LEADER_OR_FOLLOWER            ask for the leader, send again
//	too much is uncommitted           NOT_ENOUGH_REPLICAS               nothing was appended; send again
//	committed, on too few brokers     NOT_ENOUGH_REPLICAS_AFTER_APPEND  send again, once there may be more
//	replica stopped or restarting     NOT_LEADER_OR_FOLLOWER            the same as a leader that goes away
//	replica failed with the append    REQUEST_TIMED_OUT                 it may be written; send again
//
// A leader that went away with an append under way leaves the producer in doubt. Kafka answers the same
// way; an idempotent producer sends again and cannot write twice.
func partitionErrorOf(err error) partitionError {
	var notLeader group.ErrNotLeader
	var records *batch.RecordsError
	var shape *batch.ShapeError
	switch {
	case errors.As(err, &notLeader), errors.Is(err, group.ErrLostLeadership), errors.Is(err, kit.ErrStopped):
		return partitionError{code: protocol.NotLeaderOrFollower}
	case errors.Is(err, kit.ErrOutcomeUnknown), errors.Is(err, context.DeadlineExceeded):
		return partitionError{code: protocol.RequestTimedOut, message: protocol.MessageOf(errTimedOut)}
	case errors.Is(err, group.ErrNotEnoughReplicas):
		return partitionError{code: protocol.NotEnoughReplicasAfterAppend}
	case errors.Is(err, group.ErrBusy):
		return partitionError{code: protocol.NotEnoughReplicas, message: &backpressureMessage}
	}
	mapped := partitionError{
		code: protocol.CodeOf(err), message: protocol.MessageOf(err), early: errors.As(err, &shape),
	}
	if errors.As(err, &records) {
		mapped.records = recordsOf(records)
	}
	return mapped
}

// recordsOf names the single records that were refused (KIP-467).
func recordsOf(err *batch.RecordsError) []kmsg.ProduceResponseTopicPartitionErrorRecord {
	records := make([]kmsg.ProduceResponseTopicPartitionErrorRecord, len(err.Records))
	for i := range err.Records {
		records[i].Default()
		records[i].RelativeOffset = err.Records[i].Index
		records[i].ErrorMessage = &err.Records[i].Message
	}
	return records
}

var backpressureMessage = "too many appends of the partition are waiting to be replicated"
