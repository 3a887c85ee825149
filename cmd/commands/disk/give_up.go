package disk

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/cluster"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// GiveUp is chronik-server disk give-up.
type GiveUp struct {
	Node int32  `arg:"" name:"node" help:"Id of the node."`
	Dir  string `arg:"" name:"dir" help:"The directory or the shard that has failed, as disk list prints it."`

	Force bool `name:"force" help:"Also the replicas that may have the only copy of acknowledged records. Those records are lost."`
	Yes   bool `name:"yes" short:"y" help:"Do not ask."`
}

// Run fails if a replica is left on the disk.
func (g *GiveUp) Run(s *session.Session) error {
	asked, err := s.Node()
	if err != nil {
		return err
	}
	request := admin.GiveUpDisk{Dir: g.Dir, Force: g.Force}
	send := func() error {
		changed, err := cluster.Send(s.Context, asked.Of(g.Node), request)
		if err != nil {
			return err
		}
		return report(s, changed.Message)
	}
	// Any node previews the change, and the request does not say whose disk it is.
	return s.Ops().Perform(ops.ChangeFunc(func(s *ops.Session) (*ops.Plan, error) {
		plan, err := (&cluster.Action{Node: asked, Change: request, Send: send}).Plan(s)
		if err == nil {
			plan.Question = fmt.Sprintf("Give up %s of node %d?", g.Dir, g.Node)
		}
		return plan, err
	}), g.Yes)
}

// report prints the sentence with which a command ends.
func report(s *session.Session, message string) error {
	if s.JSON {
		return s.Value(map[string]any{"ok": true, "messages": []string{message}})
	}
	_, err := fmt.Fprintln(s.Stdout, message)
	return err
}
