package sharedlogtest

import (
	"context"
	"errors"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Seal has a node make its checkpoints and hand its current WAL file to the sorter. A node with few writes
// does the same by itself, but only four times an hour.
func Seal(ctx context.Context, node *broker.Running) error {
	storage := node.Broker().Child("storage")
	_, err := kit.Ask[janitor.CheckpointsMade](ctx, node.System(), storage,
		func(replyTo kit.Address) any { return janitor.CheckpointNow{ReplyTo: replyTo} })
	if err != nil {
		return err
	}
	released, err := kit.Ask[walactor.Released](ctx, node.System(), storage.Child("wal"),
		func(replyTo kit.Address) any { return walactor.Release{Seal: true, ReplyTo: replyTo} })
	return errors.Join(err, released.Err)
}
