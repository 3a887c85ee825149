package stage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Hostile is text that must stay text wherever it is shown: markup, quotes, a mark that turns the direction
// of writing, and control characters.
const Hostile = `<img src=x onerror="document.title='taken'">'"&amp;` +
	"\u202egnp.txt\u202c\x1b[2J\x07 ${7*7} {{7*7}}"

// Topic names of the stage, with their partitions.
var Topics = map[string]int32{"orders": 6, "payments": 3, "shipments": 12, "audit.events": 1}

// Furnish makes topics, records and groups, one of them behind, and what is hostile.
func (s *Stage) Furnish(ctx context.Context) error {
	client, err := s.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	for name, partitions := range Topics {
		if _, err := admin.CreateTopic(ctx, partitions, count, nil, name); err != nil {
			return fmt.Errorf("topic %s: %w", name, err)
		}
	}
	var records []*kgo.Record
	for i := range 2000 {
		topic := []string{"orders", "orders", "payments", "shipments"}[i%4]
		records = append(records, &kgo.Record{
			Topic: topic, Key: fmt.Appendf(nil, "customer-%d", i%97),
			Value:   fmt.Appendf(nil, `{"id": %d, "item": "lamp", "price": %d.95, "paid": %t}`, i, i%50, i%3 == 0),
			Headers: []kgo.RecordHeader{{Key: "source", Value: []byte("shop")}},
		})
	}
	records = append(records, &kgo.Record{
		Topic: "orders", Key: []byte(Hostile), Value: []byte(Hostile),
		Headers: []kgo.RecordHeader{{Key: Hostile, Value: []byte(Hostile)}},
	})
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	ends, err := admin.ListEndOffsets(ctx, "orders")
	if err != nil {
		return err
	}
	for i, group := range []string{"billing", "search-index", Hostile} {
		offsets := kadm.Offsets{}
		ends.Each(func(end kadm.ListedOffset) {
			offsets.AddOffset(end.Topic, end.Partition, max(0, end.Offset-int64(i*40)), -1)
		})
		if err := admin.CommitAllOffsets(ctx, group, offsets); err != nil {
			return fmt.Errorf("group %q: %w", group, err)
		}
	}
	return nil
}

// Crowd makes 10,000 partitions in 1,000 topics, and 1,000 groups.
func (s *Stage) Crowd(ctx context.Context) error {
	client, err := s.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	for hundred := range 10 {
		var names []string
		for i := range 100 {
			names = append(names, fmt.Sprintf("crowd-%d%02d", hundred, i))
		}
		answers, err := admin.CreateTopics(ctx, 10, 1, nil, names...)
		if err == nil {
			err = answers.Error()
		}
		if err != nil {
			return err
		}
		for _, name := range names {
			offsets := kadm.Offsets{}
			offsets.AddOffset(name, 0, 0, -1)
			if err := admin.CommitAllOffsets(ctx, "readers-of-"+name, offsets); err != nil {
				return err
			}
		}
	}
	return nil
}

// Write goes on writing records until ctx ends, some each second, so that there is something to see.
func (s *Stage) Write(ctx context.Context) error {
	client, err := s.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for i := 0; ; i++ {
		select {
		case <-tick.C:
			client.Produce(ctx, &kgo.Record{
				Topic: "payments", Key: fmt.Appendf(nil, "p-%d", i), Value: fmt.Appendf(nil, `{"amount": %d}`, i%900),
			}, nil)
		case <-ctx.Done():
			return errors.Join(client.Flush(context.WithoutCancel(ctx)))
		}
	}
}
