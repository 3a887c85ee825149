package cluster

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/show"
)

// Fault makes actors and Kafka requests fail, if the configuration of the node allows that (admin.faults).
type Fault struct {
	session.Flags

	Add   addFaultCommand    `cmd:"" help:"Arm a fault of an actor."`
	List  listFaultsCommand  `cmd:"" help:"Print the faults of actors that are armed."`
	Clear clearFaultsCommand `cmd:"" help:"Disarm all faults of the node and end their stalls."`
	Clock clockCommand       `cmd:"" help:"Change the clock of the node until it restarts."`

	Request requestFaultCommand `cmd:"" help:"Fail, delay or drop the Kafka requests of clients."`
}

const faultsPath = "/admin/faults"

type addFaultCommand struct {
	Path    string        `arg:"" name:"path" help:"Pattern of the actor's path, such as broker/raft/group-*/applier; ** matches any number of parts."`
	Message string        `name:"message" placeholder:"TYPE" help:"Pattern of the message's type, such as group.Propose (default any)."`
	Nth     int           `name:"nth" placeholder:"N" default:"1" help:"Number of the first matching message that fails (default 1)."`
	OneIn   int           `name:"one-in" placeholder:"N" default:"1" help:"From then on, one in N matching messages fails, chosen by --seed (default every one)."`
	Seed    uint64        `name:"seed" placeholder:"N" help:"Seed for --one-in."`
	Times   int           `name:"times" placeholder:"N" default:"1" help:"How many messages fail in all (default 1); --times=-1 for no limit."`
	Point   string        `name:"point" enum:"before,middle,after" default:"before" help:"When the actor fails: before, in the middle of or after handling the message (default before)."`
	Step    int           `name:"step" placeholder:"N" default:"1" help:"With --point middle: at which use of its context the actor fails (default 1)."`
	Do      string        `name:"do" enum:"panic,stall,drop" default:"panic" help:"What happens: panic, stall or drop the message (default panic)."`
	For     time.Duration `name:"for" placeholder:"TIME" help:"Length of a stall (default until cleared)."`
}

type (
	listFaultsCommand  struct{}
	clearFaultsCommand struct{}
)

type clockCommand struct {
	By time.Duration `name:"by" required:"" placeholder:"TIME" help:"Time to add, such as --by=90m, or to subtract: --by=-3s."`
}

func (f *addFaultCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	return changeFaults(ctx, node, http.MethodPost, faultsPath, admin.Fault{
		Path: f.Path, Message: f.Message, Nth: f.Nth, OneIn: f.OneIn, Seed: f.Seed, Times: f.Times,
		Point: f.Point, Step: f.Step, Do: f.Do, ForMillis: f.For.Milliseconds(),
	}, out)
}

func (clearFaultsCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	return changeFaults(ctx, node, http.MethodDelete, faultsPath, nil, out)
}

func (k *clockCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	jump := admin.ClockJump{Millis: k.By.Milliseconds()}
	return changeFaults(ctx, node, http.MethodPost, "/admin/clock", jump, out)
}

func (listFaultsCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	var armed []admin.ArmedFault
	if err := node.Read(ctx, faultsPath, &armed); err != nil {
		return faultRefusal(err)
	}
	if out.JSON {
		return out.Value(append([]admin.ArmedFault{}, armed...))
	}
	table := out.Table("ID", "PATH", "MESSAGE", "POINT", "DO", "NTH", "ONE IN", "TIMES", "SEEN", "STRIKES")
	for _, one := range armed {
		table.Row(one.ID, one.Path, orDash(one.Message), one.Point, one.Do, one.Nth, one.OneIn, one.Times, one.Seen,
			one.Strikes)
	}
	return table.End()
}

func changeFaults(
	ctx context.Context, node *nodeapi.Client, method, path string, request any, out *show.Printer,
) error {
	changed, err := node.Do(ctx, method, path, request)
	if err != nil {
		return faultRefusal(err)
	}
	printLine(out, "%s", changed.Message)
	return nil
}

func faultRefusal(err error) error {
	if nodeapi.StatusOf(err) == http.StatusNotFound {
		return errors.New("this node does not accept faults; admin.faults allows them, for tests only")
	}
	return err
}
