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
)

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
}

// Group returns the Props of a member of a consumer group (KIP-848) in the cluster of kafka, which is an
// actor of Props or Remote. The member supervises one child for each assigned partition. A child that panics
// or stops is started again after a backoff, and gets the records that follow its last Done.
//
// The actor responds to Await when it has joined the group. When it gets Stop, when the host stops it, and
// when kafka is stopped, it lets its children finish their batches, commits, and leaves the group. It logs
// to the logger of the actor system. If the options are invalid, the actor fails.
func Group(kafka *kit.HostPID, o GroupOptions) *kit.HostProps {
	topics := slices.Compact(slices.Sorted(slices.Values(o.Topics)))
	return memberProps(kafka, o.Name, o.validate(), func(t kafkaclient.Transport, log *zerolog.Logger) kit.Spec {
		return consumer.Spec(consumer.Options{
			Transport: t, Log: log, Group: o.Name, Topics: topics, From: o.From, ExactlyOnce: o.ExactlyOnce,
			ReadUncommitted: o.ReadUncommitted, MaxRecords: o.MaxRecords, HandoverTimeout: o.HandoverTimeout,
			Child: func(p Partition) kit.Spec {
				return kit.HostActor[Batch](func() *kit.HostProps { return o.Child(p) })
			},
		})
	})
}

func (o *GroupOptions) validate() error {
	switch {
	case o.Child == nil:
		return errors.New("GroupOptions.Child is nil")
	case o.MaxRecords < 0:
		return fmt.Errorf("GroupOptions.MaxRecords is %d, and must not be negative", o.MaxRecords)
	case o.HandoverTimeout != 0 && o.HandoverTimeout < time.Second:
		return fmt.Errorf("GroupOptions.HandoverTimeout is %v, and must be at least 1s", o.HandoverTimeout)
	case o.ExactlyOnce && o.ReadUncommitted:
		return errors.New("GroupOptions.ExactlyOnce cannot be combined with ReadUncommitted")
	}
	return checkSubscription("GroupOptions", o.Name, o.Topics, o.From)
}
