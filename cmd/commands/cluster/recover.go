package cluster

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Recover is chronik-server recover. It makes a stopped node the only voter of the metadata quorum after a
// majority of the voters is permanently lost. A running node cannot do that, since every membership change
// needs a quorum.
type Recover struct {
	Config  *string `short:"c" name:"config" placeholder:"FILE" help:"Configuration of this node ($CHRONIK_CONFIG)."`
	Without []int32 `name:"without" required:"" placeholder:"ID,..." help:"All other nodes that vote on the cluster's metadata. Those that are not lost rejoin by themselves."`
	Yes     bool    `name:"yes" short:"y" help:"Do not ask."`
}

// Consent returns nil once the user has agreed to what a recovery loses.
func (r *Recover) Consent(s *ops.Session) error {
	plan := &ops.Plan{
		Question: "Make this node the only voter?", Send: func() error { return nil }, // Run follows.
		Harms: []string{"The changes of topics, users and ACLs that this node has not received are lost for good."},
	}
	return s.Perform(ops.ChangeFunc(func(*ops.Session) (*ops.Plan, error) { return plan, nil }), r.Yes)
}

// Run rewrites the metadata quorum in the WAL of the stopped node. The caller must have checked that the data
// directory belongs to a node, because opening it would create one.
func (r *Recover) Run(fs vfs.FS, settings *config.Config, out io.Writer) (err error) {
	stopped, err := storage.OpenStopped(storage.Config{
		FS: fs, Dir: settings.DataDir, WALDir: settings.Storage.WALDir, NodeID: settings.NodeID,
		WALFileBytes: int64(settings.Storage.WALFileBytes),
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stopped.Close()) }()
	state, found, err := stopped.WAL.Load(image.MetadataGroup)
	if err != nil {
		return err
	}
	if !found {
		return errors.New("this node does not belong to a cluster yet")
	}
	stored, err := metadata.ReadStoredImage(fs, stopped.Dir.Path("metadata"), state.Checkpoint.Machine, false)
	if err != nil {
		return err
	}
	_, entries := group.Proposals(state, stored.Index)
	skip := metadata.SkipGroupsEntry(stored.Image, entries) // The lost voters may have created further groups.
	replica := image.NewReplicaID(settings.NodeID, max(stopped.Dir.Incarnation(), 1))
	copied := stopped.Dir.Copied()
	forced, err := group.ForceNewCluster(state, uint64(replica), skip, lossReport(settings.NodeID, copied))
	if err != nil {
		return err
	}
	others := make([]int32, len(forced.Others))
	for i, id := range forced.Others {
		others[i] = image.ReplicaID(id).Broker()
	}
	if copied && len(others) == 0 && len(r.Without) > 0 {
		if err := storeRecovery(stopped, forced); err != nil {
			return err
		}
		return adopt(stopped.Dir, out)
	}
	if err := r.check(others); err != nil {
		return err
	}
	if copied { // it would wait for the nodes that are lost
		if err := stopped.Dir.Adopt(); err != nil {
			return err
		}
	}
	if err := storeRecovery(stopped, forced); err != nil {
		return err
	}
	fmt.Fprintf(out, "node %d is now the only voter: start it, and remove the lost nodes\n", settings.NodeID)
	if len(others) > 1 {
		fmt.Fprintf(out, "nodes %s must not come back with their data: empty their directories first\n",
			show.IDs(others, ", "))
	}
	return nil
}

// lossReport returns the entry of the metadata log that reports the recovery. A lost change may have raised a
// retention, and copied files may have an original that uses the bucket.
func lossReport(node int32, copied bool) []byte {
	text := image.Report(fmt.Sprintf("chronik-server recover made node %d the only metadata voter, so "+
		"changes of topics, users and ACLs that it had not received are lost", node), image.RetentionClause)
	if copied {
		text = image.Report(text, image.BucketClause)
	}
	return metadatapb.EncodeCommand(image.LossCommand(image.LossReport, text))
}

func storeRecovery(stopped *storage.Stopped, forced group.ForcedCluster) error {
	if err := stopped.WAL.Append([]wal.Update{forced.Update}); err != nil {
		return err
	}
	return stopped.WAL.Sync()
}

// adopt accepts a copied data directory in which the node is the only voter, although its peers may have
// newer state.
func adopt(dir *datadir.Dir, out io.Writer) error {
	if err := dir.Adopt(); err != nil {
		return err
	}
	fmt.Fprintf(out, "node %d now goes on with this copy of its directory: empty the directories of the "+
		"other nodes, and start it\n", dir.NodeID())
	return nil
}

// check compares the nodes in the command with the voters: a voter that was forgotten may be available and
// have more data.
func (r *Recover) check(others []int32) error {
	missed := slices.ContainsFunc(others, func(id int32) bool { return !slices.Contains(r.Without, id) })
	switch {
	case len(others) == 0:
		return errors.New("this node is the only voter already: start it")
	case missed:
		return fmt.Errorf("other nodes vote on the metadata too (%s): start those that are not lost, since a "+
			"majority is enough; if there is none, name all others with --without", show.IDs(others, ", "))
	}
	return nil
}
