package disk

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
)

// Drain is chronik-server disk drain.
type Drain struct {
	Node int32  `arg:"" name:"node" help:"Id of the node."`
	Dir  string `arg:"" name:"dir" help:"The directory, as disk list prints it."`

	Cancel bool          `name:"cancel" help:"End the drain, so that the directory gets new replicas again. Those that have moved stay where they are."`
	Within time.Duration `name:"within" placeholder:"TIME" default:"1h" help:"How long to wait until it is done (default 1h); the work continues after that."`
}

// cleanupTime lets the node remove what the last replica has left, before the user stops it.
const cleanupTime = 2 * time.Second

// Run begins the drain, unless it has begun, and waits for its end.
func (d *Drain) Run(s *session.Session) error {
	n, err := connect(s, d.Node)
	if err != nil {
		return err
	}
	dir := path.Clean(d.Dir)
	if d.Cancel {
		return cancelDrain(s, n, dir)
	}
	dirs, err := n.describe(s.Context)
	if err != nil {
		return err
	}
	if _, err := n.find(dirs, dir); err != nil {
		return err
	}
	takesReplicas := func(other kadm.DescribedLogDir) bool {
		return other.Dir != dir && other.Err == nil && !other.IsCordoned
	}
	if !slices.ContainsFunc(dirs.Sorted(), takesReplicas) {
		return fmt.Errorf("node %d has no other directory that takes replicas; add one to data_dirs, "+
			"or move all of its replicas to other nodes with cluster remove-node", n.id)
	}
	if err := n.changeDrained(s.Context, kadm.AppendConfig, dir); err != nil {
		return err
	}
	err = n.watch(s, d.Within, func(dirs kadm.DescribedLogDirs) (remainder, error) {
		return n.leftIn(dirs, dir)
	})
	if errors.Is(err, errStoppedWatching) {
		return fmt.Errorf("node %d goes on draining %s; repeat the command to wait, or add --cancel", n.id, dir)
	} else if err != nil {
		return err
	}
	if err := backoff.Sleep(s.Context, cleanupTime); err != nil {
		return err
	}
	return n.report(s, dir, "%s on node %d has no replicas, and gets none until disk drain --cancel", dir, n.id)
}

// leftIn returns what has yet to leave a directory.
func (n node) leftIn(dirs kadm.DescribedLogDirs, name string) (left remainder, err error) {
	dir, err := n.find(dirs, name)
	if err != nil {
		return left, err
	}
	left.replicas, left.bytes = replicasIn(dir)
	for _, t := range transfersOf(dirs) {
		if t.From == name {
			left.bytes -= t.CopiedBytes
		}
	}
	return left, nil
}

// cancelDrain also takes a directory that has left data_dirs.
func cancelDrain(s *session.Session, n node, dir string) error {
	drained, err := n.drained(s.Context)
	if err != nil {
		return err
	}
	if slices.Contains(drained, dir) {
		if err := n.changeDrained(s.Context, kadm.SubtractConfig, dir); err != nil {
			return err
		}
		return n.report(s, dir, "the drain of %s on node %d has ended", dir, n.id)
	}
	dirs, err := n.describe(s.Context)
	if err != nil {
		return err
	}
	if _, err := n.find(dirs, dir); ops.IsMisuse(err) {
		return err
	}
	return n.report(s, dir, "%s on node %d is not being drained", dir, n.id)
}

// drained returns the directories that the node has been told to drain.
func (n node) drained(ctx context.Context) (dirs []string, err error) {
	configs, err := n.client.DescribeBrokerConfigs(ctx, n.id)
	for _, resource := range configs {
		err = errors.Join(err, resource.Err)
		for _, config := range resource.Configs {
			if config.Key == kafkaconfig.DrainedLogDirs {
				dirs = strings.Split(config.MaybeValue(), ",")
			}
		}
	}
	return dirs, err
}

func (n node) changeDrained(ctx context.Context, op kadm.IncrementalOp, dir string) error {
	responses, err := n.client.AlterBrokerConfigs(ctx,
		[]kadm.AlterConfig{{Op: op, Name: kafkaconfig.DrainedLogDirs, Value: &dir}}, n.id)
	for _, response := range responses {
		if response.Err != nil {
			return fmt.Errorf("node %d refuses %s: %w", n.id, kafkaconfig.DrainedLogDirs,
				ops.Refused(response.Err, response.ErrMessage))
		}
	}
	return err
}
