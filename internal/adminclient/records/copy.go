package records

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// addPartitionsOf gives a new topic as many partitions as origin, the topic that its records were read from.
// The records cannot tell that number: the last partitions may be empty, and a pipe cannot be read ahead. It
// does nothing if the user sees no such topic in this cluster. A refusal is only noted, since the records may
// fit all the same.
func (t *target) addPartitionsOf(s *ops.Session, origin string) error {
	admin := kadm.NewClient(t.client)
	found, _ := admin.ListTopicsWithInternal(s.Context, origin) // Without it, a record that does not fit fails.
	count := len(found[origin].Partitions)
	if count <= t.partitions {
		return nil
	}
	responses, err := admin.UpdatePartitions(s.Context, count, t.topic)
	// INVALID_PARTITIONS says that another copy has added them meanwhile.
	if response := responses[t.topic]; err == nil && !errors.Is(response.Err, kerr.InvalidPartitions) {
		err = ops.Refused(response.Err, response.ErrMessage)
	}
	if err != nil {
		s.Note("topic %s cannot get the %d partitions of %s: %v", show.Text(t.topic), count, show.Text(origin), err)
		return s.Context.Err()
	}
	if err := t.awaitPartitions(s.Context, count); err != nil {
		return fmt.Errorf("topic %q cannot get the %d partitions of %q: %w", t.topic, count, origin, err)
	}
	t.partitions = count
	s.Note("topic %s has %d partitions, like %s", show.Text(t.topic), count, show.Text(origin))
	return nil
}

// awaitPartitions waits until each broker that answers knows count partitions. The producer may ask any of
// them, and fails a record for a partition that it was not told of.
func (t *target) awaitPartitions(ctx context.Context, count int) error {
	ctx, cancel := context.WithTimeout(ctx, stallTimeout)
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &t.topic}}
	for _, broker := range t.client.DiscoveredBrokers() {
		for {
			response, err := request.RequestWith(ctx, broker)
			if err != nil || len(response.Topics) == 1 && len(response.Topics[0].Partitions) >= count {
				break
			}
			if err := backoff.Sleep(ctx, retryBackoff); err != nil {
				return err
			}
		}
	}
	return nil
}
