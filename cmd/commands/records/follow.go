package records

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/session"
)

// metadataInterval is how often --follow checks for new partitions.
const metadataInterval = 10 * time.Second

// follow prints the records after the ranges as they arrive, until the command is interrupted. Their times
// do not matter: the clock of a producer may be behind.
func (r *Read) follow(s *session.Session, source *source, parts []*partition, out *output) error {
	consumer, err := newPoller(s, source, r.isolation(), kgo.ConsumePartitions(offsets(parts)))
	if err != nil {
		return err
	}
	known := offsets(parts)
	for looked := time.Now(); !out.full(); {
		records, err := consumer.poll(s.Context, metadataInterval)
		if err != nil {
			return err
		}
		for i := 0; i < len(records) && !out.full(); i++ {
			if err := out.take(records[i]); err != nil {
				return err
			}
		}
		if err := out.flush(); err != nil {
			return err
		}
		if len(r.Partitions) == 0 && time.Since(looked) >= metadataInterval {
			looked = time.Now()
			source.addNew(s.Context, consumer.client, known)
		}
	}
	return nil
}

// addNew follows new partitions from their start. If the cluster does not answer, the next look finds them.
func (s *source) addNew(ctx context.Context, client *kgo.Client, known map[string]map[int32]kgo.Offset) {
	for topic, partitions := range known {
		found, err := s.admin.ListTopicsWithInternal(ctx, topic)
		if err != nil {
			continue
		}
		for number := range found[topic].Partitions {
			if _, is := partitions[number]; !is {
				partitions[number] = kgo.NewOffset().AtStart()
				client.AddConsumePartitions(map[string]map[int32]kgo.Offset{topic: {number: partitions[number]}})
			}
		}
	}
}
