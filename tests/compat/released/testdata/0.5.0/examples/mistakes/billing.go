package mistakes

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Save writes a record to a database.
type Save func(ctx context.Context, key, value []byte) error

// BillCommittingFirst loses the orders that it has committed and not saved when it is killed.
func BillCommittingFirst(ctx context.Context, client *kgo.Client, save Save) error {
	for ctx.Err() == nil {
		orders := client.PollFetches(ctx).Records()
		if err := client.CommitRecords(ctx, orders...); err != nil {
			return err
		}
		for _, order := range orders {
			if err := save(ctx, order.Key, order.Value); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// Bill commits the orders after it has saved them. After a kill it saves some of them again.
func Bill(ctx context.Context, client *kgo.Client, save Save) error {
	for ctx.Err() == nil {
		orders := client.PollFetches(ctx).Records()
		for _, order := range orders {
			if err := save(ctx, order.Key, order.Value); err != nil {
				return err
			}
		}
		if err := client.CommitRecords(ctx, orders...); err != nil {
			return err
		}
	}
	return ctx.Err()
}
