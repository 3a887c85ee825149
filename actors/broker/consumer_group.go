package broker

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/consumer"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/lazy"
)

var nameCharacters = lazy.Regexp(`^[a-zA-Z0-9._-]+$`)

// isTopicName reports whether Kafka allows a name for a topic or an instance id. The length is not part of
// the expression, where it would cost every program 3,000 allocations at its start.
func isTopicName(name string) bool { return len(name) <= 249 && nameCharacters().MatchString(name) }

// GroupOptions configures a member of a consumer group. Name, Topics and Child are required.
type GroupOptions struct {
	// Name is the group id.
	Name   string
	Topics []string
	// From is where the group begins in a partition for which it has committed nothing.
	From StartOffset
	// Child returns the Props of the actor for a partition. It is called at each assignment and each restart,
	// concurrently for different partitions. The actor receives Batch, and responds with Batch.Done.
	Child func(Partition) *kit.HostProps
	// ExactlyOnce commits each batch in one transaction with the records that the child passes to Batch.Done.
	// The transactional ids are <Name>/<topic>/<partition>.
	ExactlyOnce bool
	// ReadUncommitted also delivers the records of open and aborted transactions.
	ReadUncommitted bool
	// MaxRecords bounds the records of a Batch. The default is 1,000.
	MaxRecords int
	// HandoverTimeout is how long the group waits for the child of a revoked partition to finish its batch.
	// After that the member loses all its partitions, and joins again. The default is 5 minutes.
	HandoverTimeout time.Duration
	// BatchTimeout is how long a child may take to respond. After that the attempt has failed, and the child
	// is replaced, even if it still blocks. A new child has as much time again to start. By default there is
	// no limit: a partition whose batch has no response waits, and is reported; see ErrStalled.
	BatchTimeout time.Duration
	// DeadLetterTopic gets each record that has exhausted MaxAttempts or is rejected, before its offset is
	// committed, and in the same transaction with ExactlyOnce. The record keeps its key, value and headers,
	// and gets the headers __dlq.errors.topic, .partition, .offset, .group, .delivery.count and .message.
	// While the topic refuses the record, the partition waits. Without a topic, no record is ever skipped.
	DeadLetterTopic string
	// MaxAttempts is how often a record may fail in a batch of its own before it goes to DeadLetterTopic. By
	// default it must have failed 5 times and for 6 minutes, so that a shorter outage gives up nothing.
	MaxAttempts int
	// InstanceID makes the member static (KIP-345). It takes over the partitions of an earlier member with
	// this id at once, and keeps its own for one session timeout after a Stop. If that member still runs, it
	// stops consuming, reports the conflict, and waits for the id to become free.
	//
	// At an embedded node the default is derived from the node id, and a Stop hands the partitions to the
	// other members at once. With Remote, the member is not static by default.
	InstanceID string
}

// Group returns the Props of a member of a consumer group (KIP-848) in the cluster of kafka, which is an
// actor of Props or Remote. The member supervises one child for each assigned partition. A child that panics
// or stops is started again after a backoff, and gets the records that follow its last Done. A batch
// that fails again is split, so that the records before a poison record are committed.
//
// The actor responds to Await when it has joined the group, with ErrStalled while a partition makes no
// progress, and to Describe with its status. It publishes each failure as a MemberEvent on the EventStream of
// the actor system, and logs to that system's logger. When it gets Stop, when the host stops it, and when
// kafka is stopped, it lets its children finish their batches, commits, and leaves the group. If the options
// are invalid, the actor fails.
func Group(kafka *kit.HostPID, o GroupOptions) *kit.HostProps {
	topics := slices.Compact(slices.Sorted(slices.Values(o.Topics)))
	return memberProps(kafka, o.Name, o.validate(), func(t kafkaclient.Transport, log *zerolog.Logger) kit.Spec {
		return consumer.Spec(consumer.Options{
			Transport: t, Log: log, Group: o.Name, Topics: topics, From: o.From, ExactlyOnce: o.ExactlyOnce,
			ReadUncommitted: o.ReadUncommitted, MaxRecords: o.MaxRecords, HandoverTimeout: o.HandoverTimeout,
			BatchTimeout: o.BatchTimeout, DeadLetterTopic: o.DeadLetterTopic, MaxAttempts: o.MaxAttempts,
			InstanceID: o.InstanceID, MarksReceived: true,
			Child: func(p Partition) kit.Spec {
				return kit.HostActor(func() *kit.HostProps { return o.Child(p) }, markReceived)
			},
		})
	})
}

func markReceived(b Batch) { consumer.MarkReceived(b, kit.RealClock{}.Now()) }

func (o *GroupOptions) validate() error {
	switch {
	case o.Child == nil:
		return errors.New("GroupOptions.Child is nil")
	case o.MaxRecords < 0:
		return fmt.Errorf("GroupOptions.MaxRecords is %d, and must not be negative", o.MaxRecords)
	case o.HandoverTimeout != 0 && o.HandoverTimeout < time.Second:
		return fmt.Errorf("GroupOptions.HandoverTimeout is %v, and must be at least 1s", o.HandoverTimeout)
	case o.BatchTimeout < 0:
		return fmt.Errorf("GroupOptions.BatchTimeout is %v, and must not be negative", o.BatchTimeout)
	case o.MaxAttempts < 0:
		return fmt.Errorf("GroupOptions.MaxAttempts is %d, and must not be negative", o.MaxAttempts)
	case o.MaxAttempts > 0 && o.DeadLetterTopic == "":
		return errors.New("GroupOptions.MaxAttempts needs a DeadLetterTopic, because a group skips no record")
	case o.DeadLetterTopic != "" && slices.Contains(o.Topics, o.DeadLetterTopic):
		return errors.New("GroupOptions.DeadLetterTopic is one of Topics, so failed records would never end")
	case o.DeadLetterTopic != "" && !isTopicName(o.DeadLetterTopic):
		return fmt.Errorf("GroupOptions.DeadLetterTopic is %q, which is not a topic name", o.DeadLetterTopic)
	case o.InstanceID != "" && !isTopicName(o.InstanceID):
		return fmt.Errorf("GroupOptions.InstanceID is %q; use up to 249 of a-z, A-Z, 0-9, '.', '_' and '-'",
			o.InstanceID)
	case o.ExactlyOnce && o.ReadUncommitted:
		return errors.New("GroupOptions.ExactlyOnce cannot be combined with ReadUncommitted")
	}
	return checkSubscription("GroupOptions", o.Name, o.Topics, o.From)
}
