package transactions

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// HasPendingOffsets reports whether an open transaction is known to have sent offsets of a group. Until it
// ends, members that join the group do not learn where to begin (KIP-447).
func HasPendingOffsets(ctx context.Context, client *kgo.Client, group string) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	offsets, err := kadm.NewClient(client).FetchOffsets(kadm.RequireStable(ctx), group)
	pending := errors.Is(err, kerr.UnstableOffsetCommit)
	offsets.Each(func(offset kadm.OffsetResponse) {
		pending = pending || errors.Is(offset.Err, kerr.UnstableOffsetCommit)
	})
	return pending
}
