package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// Kill closes connections. Its flags are pointers, because an empty value from an unset shell variable must
// be an error and not a wider selection.
type Kill struct {
	User     *string `name:"of" placeholder:"USER" help:"Only connections of this user."`
	ClientID *string `name:"client-id" placeholder:"ID" help:"Only connections with this client id."`
	Address  *string `name:"address" placeholder:"IP[:PORT]" help:"Only connections from this address."`
	Node     *int32  `name:"node" placeholder:"ID" help:"Only connections to this node."`
}

// killed is what is printed about a closed connection.
type killed struct {
	NodeID int32 `json:"node_id"`
	admin.Client
}

// Run closes the selected connections on every node that it reaches. It fails if it has not reached a node,
// since a node that is cut off from its peers may still serve the client.
func (k *Kill) Run(s *session.Session) error {
	selection, err := k.selection()
	if err != nil {
		return ops.Misuse("%v", err)
	}
	nodes, down, err := selectNodes(s, k.Node)
	if err != nil {
		return err
	}
	const remain = "node %d may still have such connections: %w"
	var failures []error
	for _, id := range down {
		failures = append(failures, fmt.Errorf(remain, id, errors.New("the other nodes cannot reach it")))
	}
	kill := func(ctx context.Context, node *nodeapi.Client) (admin.Clients, error) {
		return node.KillClients(ctx, selection)
	}
	answers := queryAll(s.Context, nodes, kill)
	closed := []killed{}
	for i, one := range answers {
		if one.err != nil {
			failures = append(failures, fmt.Errorf(remain, nodes[i].ID(), one.err))
		}
		for _, client := range one.answer.Clients {
			closed = append(closed, killed{one.answer.NodeID, client})
		}
	}
	if len(closed) > 0 || len(failures) == 0 {
		failures = append(failures, printKilled(s, closed))
	}
	return errors.Join(failures...)
}

func (k *Kill) selection() (selection admin.KillClients, err error) {
	value := func(flag string, given *string) string {
		if given == nil {
			return ""
		}
		if *given == "" {
			err = fmt.Errorf("%s is empty", flag)
		}
		return *given
	}
	selection.User, selection.ClientID = value("--of", k.User), value("--client-id", k.ClientID)
	selection.Address = value("--address", k.Address)
	switch {
	case err != nil:
		return selection, err
	case selection == admin.KillClients{}:
		return selection, errors.New("select the connections with --of, --client-id or --address")
	}
	return selection, cmp.Or(ops.CheckLineEnds(selection.User, selection.ClientID), selection.Check())
}

func printKilled(s *session.Session, closed []killed) error {
	if s.JSON {
		return s.Value(closed)
	}
	if len(closed) == 0 {
		return s.Line("no open connection matches")
	}
	table := s.Table("NODE", "CLIENT", "USER", "ADDRESS", "LISTENER")
	for _, one := range closed {
		table.Row(one.NodeID, one.ClientID, one.User, one.Address, one.Listener)
	}
	err := table.End()
	s.Note("These connections are closed. A client whose credentials are still valid will connect again.")
	return err
}
