package cluster

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/cluster"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/show"
)

// AdminCommand is a command that uses only the admin API of a node.
type AdminCommand interface {
	Run(context.Context, *nodeapi.Client, *show.Printer) error
}

// changeCommand is an AdminCommand that runs only once the plan of its change has the consent that it needs.
type changeCommand interface {
	change() (change admin.Change, yes bool)
}

// result is the JSON output of a command that otherwise prints only sentences.
type result struct {
	OK       bool     `json:"ok"`
	Messages []string `json:"messages"`
	Error    string   `json:"error,omitempty"`
}

// Run connects to the node that the session selects, and runs the command.
func Run(s *session.Session, command AdminCommand) error {
	run := func(out *show.Printer) error {
		node, err := connect(s, command)
		if err != nil {
			return err
		}
		if changer, is := command.(changeCommand); is {
			change, yes := changer.change()
			agreed := func() error { return nil } // The command sends the change itself, and then watches it.
			if err := s.Ops().Perform(&cluster.Action{Node: node, Change: change, Send: agreed}, yes); err != nil {
				return err
			}
		}
		return command.Run(s.Context, node, out)
	}
	if !s.JSON || hasOwnJSON(command) {
		return run(s.Printer)
	}
	var text strings.Builder
	err := run(show.NewPrinter(&text, false, false))
	lines := strings.FieldsFunc(text.String(), func(r rune) bool { return r == '\n' })
	outcome := result{OK: err == nil, Messages: lines}
	if err != nil {
		outcome.Error = redact.Text(err.Error())
	}
	return errors.Join(err, s.Value(outcome))
}

func hasOwnJSON(command AdminCommand) bool {
	switch command.(type) {
	case *statusCommand, *planCommand, *eventsCommand, *Tree, *listFaultsCommand, *addRequestFaultCommand,
		*listRequestFaultsCommand, *checkRequestFaultsCommand, *removeRequestFaultCommand,
		*clearRequestFaultsCommand:
		return true
	}
	return false
}

// connect finds the node. That may need its Kafka listener, so the time counts towards a command's --wait.
func connect(s *session.Session, command AdminCommand) (*nodeapi.Client, error) {
	wait := new(time.Duration)
	switch waiting := command.(type) {
	case *statusCommand:
		wait = &waiting.Wait
	case *readyCommand:
		wait = &waiting.Wait
	}
	for deadline := time.Now().Add(*wait); ; {
		node, err := s.Node()
		if err == nil {
			err = checkChoice(s.NodeChoice(), command)
		}
		*wait = time.Until(deadline)
		final := err == nil || ops.IsMisuse(err) || errors.Is(err, kerr.SaslAuthenticationFailed)
		if final || *wait <= 0 || backoff.Sleep(s.Context, min(*wait, changeEvery)) != nil {
			return node, err
		}
	}
}

// checkChoice keeps a command that is about one node from going to another node of the cluster.
func checkChoice(choice session.NodeChoice, command AdminCommand) error {
	switch command := command.(type) {
	case *readyCommand, *liveCommand, *canStopCommand:
		return choice.OwnNodeErr
	case *maintenanceCommand:
		if command.ID == nil && choice.Arbitrary {
			return ops.Misuse("say which node of the cluster is meant: cluster maintenance %s ID", command.State)
		}
	}
	return nil
}
