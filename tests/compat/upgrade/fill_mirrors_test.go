package upgrade

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// mirrorsKind is the folder of the recordings with two clusters. The cluster west follows the single node east, and
// each mirror has the name of its source.
const mirrorsKind, east, west = "mirrors", "east", "west"

// westStates has the recorded state of each topic that west has copied.
func westStates() map[string]api.State {
	return map[string]api.State{
		"following":   api.Current,
		"skipped":     api.Current, // The source has deleted records before they were copied.
		"paused":      api.Paused,
		"failed":      api.Failed,    // The source has lost records that were copied.
		"recreated":   api.Behind,    // The source has another topic of that name now.
		"promoting":   api.Promoting, // It waits for an open transaction at the sealed source.
		"promoted":    api.Promoted,
		"failed-over": api.Promoted, // That has aborted a transaction.
		"reversed":    api.Promoted, // East follows it now.
	}
}

// sites fills two clusters.
type sites struct{ east, west *filler }

func (r recorder) writeMirrors(t *testing.T) {
	s := sites{east: r.newFiller(t, 1), west: r.newFiller(t, r.nodes)}
	for _, step := range []func() error{
		s.addSources, s.addMirror, func() error { return s.loseRecords(t) }, s.interrupt, s.switchOver, s.addImporting,
	} {
		must(t, s.west.run(t.Context(), func() error {
			s.east.ctx = s.west.ctx
			return step()
		}))
	}
	s.west.cluster.Until(node.Deadline, "all phases", func(ctx context.Context) error {
		return s.west.endpoint.checkMirror(ctx, east, westStates())
	})
	losses, err := s.west.endpoint.losses(t.Context())
	must(t, err)
	described := []string{
		settledDescription(s.east.cluster, s.east.endpoint, false), settledDescription(s.west.cluster, s.west.endpoint, false),
		losses,
	}
	r.endNodes(t, s.west.cluster)
	now, files := r.endNodes(t, s.east.cluster), t.TempDir()
	must(t, copyRelocatable(s.east.dir, filepath.Join(files, east)))
	must(t, copyRelocatable(s.west.dir, filepath.Join(files, west)))
	r.save(t, files, now+strings.Join(described, sectionBreak))
}

// sectionBreak separates the descriptions of east and west, and the reports of loss.
const sectionBreak = "----\n"

func (s sites) addSources() error {
	f := s.east
	err := f.create("single", 1, 1, kept()) // Transactions commit an offset of it.
	for name := range westStates() {
		err = errors.Join(err, f.create(name, 1, 1, kept()), f.write(f.client, name, 1, 10, checkpointed))
	}
	for id, topic := range map[string]string{openTransaction: "promoting", "split": "failed-over"} {
		client, err := f.begin(id, topic)
		if err != nil {
			return err
		}
		client.Close()
	}
	return errors.Join(err, allow(f.ctx, f.client, "following"), f.command("group seek readers --topic following --to 7 --yes"))
}

func (s sites) addMirror() error {
	return s.west.commands("mirror add east --except single,_schemas --without users --rate 50MiB --yes --from "+
		s.east.endpoint.kafka, "mirror status --wait 2m")
}

// loseRecords puts the source back to an earlier copy of its directory.
func (s sites) loseRecords(t *testing.T) error {
	n, earlier := s.east.cluster.Node(1), filepath.Join(t.TempDir(), "earlier")
	n.Stop()
	must(t, os.CopyFS(earlier, os.DirFS(n.Data)))
	n.Start()
	must(t, s.east.write(s.east.client, "failed", 1, 10, 5))
	err := s.west.until("the copy", func() error { return s.west.endpoint.checkLines(s.west.ctx, "failed-0 0-75,") })
	n.Stop()
	must(t, errors.Join(os.RemoveAll(n.Data), os.Rename(earlier, n.Data)))
	n.Start()
	return err
}

// interrupt changes topics at the source while they are not copied.
func (s sites) interrupt() error {
	if err := s.west.command("mirror pause east paused skipped"); err != nil {
		return err
	}
	s.west.restart() // No fetch is under way any more, and the partitions have checkpoints.
	f := s.east
	return errors.Join(f.write(f.client, "paused", 1, 10, 5), f.write(f.client, "skipped", 1, 10, 10),
		f.commands("topic trim skipped --before 75 --yes", "topic delete recreated --yes"), f.addShort("recreated", 1),
		s.west.command("mirror resume east skipped"), f.write(f.client, "following", 1, 10, 5))
}

func (s sites) switchOver() error {
	err := s.west.commands("mirror promote east promoted reversed --yes",
		"mirror failover east failed-over --as-is --no-fence --yes")
	if err != nil {
		return err
	}
	return errors.Join(s.west.write(s.west.client, "reversed", 1, 10, 5),
		s.east.commands("mirror reverse west reversed --except _schemas --without acls,users --yes --from "+
			s.west.endpoint.kafka, "mirror status --wait 2m"),
		s.west.changeMirror(api.Change{Action: api.Promote, Topics: []string{"promoting"}, Timeout: 15 * time.Minute,
			NoCatchUp: true}))
}

// addImporting leaves a topic as an interrupted import does.
func (s sites) addImporting() error {
	f := s.west
	return errors.Join(f.addShort("importing", 1),
		topics.Configure(f.ctx, f.client, "importing", "internal.copy", `{"phase":"importing"}`))
}

func (f *filler) commands(lines ...string) error {
	for _, line := range lines {
		if err := f.command(line); err != nil {
			return err
		}
	}
	return nil
}

// changeMirror changes the mirror of east, and does not wait for the partitions.
func (f *filler) changeMirror(change api.Change) error {
	change.Name = east
	if _, err := nodeapi.Over(f.endpoint, 1).ChangeMirror(f.ctx, change); err != nil {
		return fmt.Errorf("%s %v: %w", change.Action, change.Topics, err)
	}
	return nil
}
