package sharedlogtest

import (
	"context"
	"errors"
	"slices"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Seal has a node make its checkpoints and hand its current WAL files to the sorter. A node with few writes
// does the same by itself, but only four times an hour.
func Seal(ctx context.Context, node *broker.Running) error {
	err := seal(ctx, node, node.Broker().Child("storage"))
	for _, name := range furtherShards(node.System().Tree()) {
		err = errors.Join(err, seal(ctx, node, node.Broker().Child("disks").Child(name)))
	}
	return err
}

// furtherShards returns the names of the children of the actor disks.
func furtherShards(roots []kit.Node) (names []string) {
	for _, root := range roots {
		if at := slices.IndexFunc(root.Children, func(n kit.Node) bool { return n.Name == "disks" }); at >= 0 {
			for _, child := range root.Children[at].Children {
				names = append(names, child.Name)
			}
		}
	}
	return names
}

func seal(ctx context.Context, node *broker.Running, storage kit.Address) error {
	_, err := kit.Ask[janitor.CheckpointsMade](ctx, node.System(), storage,
		func(replyTo kit.Address) any { return janitor.CheckpointNow{ReplyTo: replyTo} })
	if err != nil {
		return err
	}
	released, err := kit.Ask[walactor.Released](ctx, node.System(), storage.Child("wal"),
		func(replyTo kit.Address) any { return walactor.Release{Seal: true, ReplyTo: replyTo} })
	return errors.Join(err, released.Err)
}
