package kubernetes

import (
	"context"
	"errors"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
)

// MaybeResetVolume is called after a failed start. A StatefulSet gives a new pod the volume of the removed
// node with the same id. If the cluster confirms that it has removed this very directory and expects the id
// again, the contents are set aside, so that the next start joins. They are not deleted: after a forced
// removal they may include the last copy of some records.
func MaybeResetVolume(ctx context.Context, settings *config.Config, log zerolog.Logger) {
	if settings.Kubernetes.PodAddress == "" || ctx.Err() != nil {
		return
	}
	if aside, err := resetVolume(ctx, settings); err != nil {
		log.Warn().Err(err).Msg("cannot check for the data of a removed node, or cannot set it aside")
	} else if aside != "" {
		log.Warn().Str("to", aside).Msg("moved the data of the removed node; the next start joins as a new node")
	}
}

// setDisksAside comes before the data directory is set aside, without which the disks would be refused.
func setDisksAside(home *datadir.Dir, settings *config.Config) error {
	for _, found := range shard.Find(vfs.OS(), home, settings.Disks()[1:]) {
		if found.Number > 0 {
			continue // It moves with the folder that it is in.
		}
		disk, err := found.Parent.Open(vfs.OS(), found.Path(), settings.NodeID)
		if err != nil {
			return err
		}
		_, err = disk.SetAside()
		if err := errors.Join(err, disk.Close()); err != nil {
			return err
		}
	}
	return nil
}

func resetVolume(ctx context.Context, settings *config.Config) (aside string, err error) {
	dir, err := datadir.Open(vfs.OS(), settings.DataDir, settings.NodeID)
	if err != nil {
		return "", err
	}
	defer func() { _ = dir.Close() }() // The process ends next, which releases the lock too.
	if dir.ClusterID() == "" {
		return "", nil
	}
	hello := link.Hello{Directory: dir.ID(), Cluster: dir.ClusterID(), State: link.Member}
	client, err := newPeerClient(settings, hello)
	if err != nil {
		return "", err
	}
	for _, peer := range settings.Peers {
		response := client.ask(ctx, peer.Raft, discovery.Request{Incarnation: dir.Incarnation()})
		if response.Rejoin {
			if err := setDisksAside(dir, settings); err != nil {
				return "", err
			}
			return dir.SetAside()
		}
		if response.HasController {
			break
		}
	}
	return "", nil
}
