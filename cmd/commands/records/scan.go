package records

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/records"
	"github.com/chronik-go/chronik/internal/show"
)

// scanner returns the function with which a write reads its topic.
func scanner(s *session.Session) records.Scan {
	return func(ctx context.Context, client *kgo.Client, topic string, ranges []records.Range,
		each func(*kgo.Record) bool,
	) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		source := &source{client: client, admin: kadm.NewClient(client), note: s.Note}
		parts, err := source.find(ctx, []string{topic}, nil)
		if err != nil {
			return err
		}
		for _, one := range ranges {
			if int(one.Partition) >= len(parts) {
				return fmt.Errorf("partition %d is not listed", one.Partition)
			}
			parts[one.Partition].next, parts[one.Partition].until = one.From, one.Until
		}
		defer time.AfterFunc(silentWait, func() {
			s.Note("reading %s offsets of %s to find its keys", show.Count(total(parts)), show.Text(topic))
		}).Stop()
		for all := source.merge(ctx, parts); ; {
			if record, err := all.next(ctx); record == nil || err != nil || !each(record) {
				return err
			}
		}
	}
}
