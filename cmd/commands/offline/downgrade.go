package offline

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/downgrade"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/cmd/commands/offline/overlay"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/vfs"
)

// checkDowngrade returns an error unless a release can open the node once it is sorted. It changes no file.
func checkDowngrade(fs vfs.FS, settings *config.Config, target downgrade.Release) (err error) {
	s := &nodeSorting{settings: settings, fs: overlay.New(fs)}
	home, err := storage.OpenStopped(storageConfig(s.fs, settings))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, home.Close()) }()
	if _, err := s.readMetadata(home); err != nil {
		return fmt.Errorf("cannot tell whether %s opens this node: read the metadata: %w", target, err)
	}
	if limit := s.downgradeLimit(home); target.Before(limit.Oldest) {
		return fmt.Errorf("nothing was changed, because this node cannot go back to %s, only to %s", target, limit)
	}
	return nil
}

// downgradeLimit needs the metadata. It skips the checkpoints of further shards, since no release that opens
// those refuses a checkpoint.
func (s *nodeSorting) downgradeLimit(home *storage.Stopped) downgrade.Limit {
	node := downgrade.Node{ID: s.settings.NodeID, Directory: home.Dir.Version(), History: &s.current.History}
	for _, id := range home.WAL.Groups() {
		if id == image.MetadataGroup {
			continue
		}
		loader := home.WAL.Read(id)
		state := loader.State().Checkpoint.Machine
		node.Checkpoint = max(node.Checkpoint, partition.CheckpointVersion(state))
		node.Evicting = node.Evicting || partition.DescribeCheckpoint(state).Evicting
		loader.Close()
	}
	return downgrade.Of(s.current.Image(), map[int32]downgrade.Limit{node.ID: downgrade.OfNode(node)})
}
