package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/cluster"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/show"
)

type maintenanceCommand struct {
	State  string        `arg:"" name:"state" enum:"on,off" help:"on or off."`
	ID     *int32        `arg:"" name:"id" optional:"" help:"Id of the node (default the node that is asked)."`
	Within time.Duration `name:"within" placeholder:"TIME" default:"5m" help:"How long to wait until the leaders have moved (default 5m); the node stays in maintenance after that."`
	Yes    bool          `name:"yes" short:"y" help:"Do not ask."`
}

func (m *maintenanceCommand) change() (admin.Change, bool) {
	return admin.Maintenance{ID: m.ID, On: new(m.State == "on")}, m.Yes
}

// Run stores the state. With on, it waits until the node leads nothing that another node can lead.
func (m *maintenanceCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	change, _ := m.change()
	changed, err := cluster.Send(ctx, node, change)
	if err != nil {
		return err
	}
	printLine(out, "%s", changed.Message)
	if m.State != "on" {
		return nil
	}
	if changed.NodeID == nil {
		return errors.New("the answer does not name the node; is it a chronik node of this version?")
	}
	id := *changed.NodeID
	err = watch(ctx, out, m.Within, func() (bool, error) {
		p, err := node.Progress(ctx, id)
		switch {
		case err != nil:
			return false, err
		case p.State != admin.NodeMaintenance:
			return true, fmt.Errorf("the maintenance of node %d was ended meanwhile; the node is %s", id, p.State)
		case p.Transferable == 0:
			printRemainingLeaders(out, p)
		}
		return p.Transferable == 0, nil
	})
	if errors.Is(err, errStoppedWatching) {
		return fmt.Errorf("node %d may still lead partitions that others can lead; it stays in maintenance "+
			"until chronik-server cluster maintenance off %[1]d", id)
	}
	return err
}

func printRemainingLeaders(out *show.Printer, p admin.NodeProgress) {
	if p.Leaders == 0 {
		printLine(out, "node %d leads no partitions", p.ID)
		return
	}
	names := strings.Join(p.SoleLeaderOf, ", ")
	if more := p.Leaders - len(p.SoleLeaderOf); more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	printLine(out, "warning: node %d still leads %s, because no node outside maintenance has a "+
		"replica in sync; they may be offline while it is stopped: %s", p.ID,
		show.Counted(p.Leaders, "partition", "partitions"), names)
}
