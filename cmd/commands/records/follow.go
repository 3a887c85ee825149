package records

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/topics"
)

// metadataInterval is how often --follow checks for new partitions and topics.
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
			for _, topic := range source.matching(s.Context, r.Topics) {
				if known[topic] == nil {
					known[topic] = map[int32]kgo.Offset{}
				}
			}
			source.addNew(s.Context, consumer.client, known)
		}
	}
	return nil
}

// matching returns the topics that names and patterns select now.
func (s *source) matching(ctx context.Context, words []string) (names []string) {
	for _, word := range words {
		found, _ := topics.Expand(ctx, s.admin, []string{word}) // After a failure, the next look finds them.
		names = append(names, found...)
	}
	return names
}

// addNew follows new partitions from their start. If the cluster does not answer, the next look finds them.
func (s *source) addNew(ctx context.Context, client *kgo.Client, known map[string]map[int32]kgo.Offset) {
	for topic, partitions := range known {
		found, err := s.admin.ListTopicsWithInternal(ctx, topic)
		if err != nil {
			continue
		}
		s.firstID(topic, found[topic].ID)
		for number := range found[topic].Partitions {
			if _, is := partitions[number]; !is {
				partitions[number] = kgo.NewOffset().AtStart()
				client.AddConsumePartitions(map[string]map[int32]kgo.Offset{topic: {number: partitions[number]}})
			}
		}
	}
}
