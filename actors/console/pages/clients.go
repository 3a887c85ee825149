package pages

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

func addClientsPages() {
	const every = 3 * time.Second
	add(page{name: "clients", path: "/clients", title: "Clients", place: 5, every: every, show: showClients})
	add(page{
		name: "clients_connections", path: "/clients/connections", title: "Clients", every: every,
		show: showConnections,
	})
}

// clusterClients are the Kafka clients of all nodes that have answered.
type clusterClients struct {
	Programs    []admin.Program
	Connections int
	Silent      []int32 // The clients of these nodes are missing.
	byNode      []admin.Clients
}

// clients asks all nodes for their connections. The console's node, which checks the user's permission, is
// asked first and with ctx.
func (v *pageRequest) clients(ctx context.Context, own *admin.Status) (*clusterClients, error) {
	local, err := v.node(own.NodeID).Clients(ctx)
	if err != nil {
		return nil, err
	}
	answers := askPeers(v, own, (*nodeapi.Client).Clients)
	answers[own.NodeID] = &local
	all := &clusterClients{}
	for _, node := range own.Nodes {
		if answer := answers[node.ID]; answer != nil {
			all.byNode = append(all.byNode, *answer)
			all.Connections += len(answer.Clients)
		} else if node.Registered && !node.Repaired {
			all.Silent = append(all.Silent, node.ID)
		}
	}
	all.Programs = admin.Programs(all.byNode...)
	return all, nil
}

// clientsForTabs returns the clients, sets the tabs and notes which nodes are missing.
func (v *pageRequest) clientsForTabs() (*clusterClients, error) {
	own, err := v.node(v.host.NodeID).Status(v.ctx)
	if err != nil {
		return nil, err
	}
	all, err := v.clients(v.ctx, &own)
	if err != nil {
		return nil, err
	}
	for _, node := range all.Silent {
		v.note(fmt.Sprintf("Node %d does not answer, so its connections are not listed.", node))
	}
	v.tabs = []entry{v.tab("Clients", "/clients"), v.tab("Connections", "/clients/connections")}
	return all, nil
}

func showClients(v *pageRequest) (any, error) {
	all, err := v.clientsForTabs()
	if err != nil {
		return nil, err
	}
	text := func(p admin.Program) string {
		return strings.Join([]string{p.ClientID, p.User, p.Host, p.Software, p.Version}, " ")
	}
	return listOf(v, all.Programs, text,
		textColumn("id", "Client ID", func(p admin.Program) string { return p.ClientID }).byDefault(),
		textColumn("principal", "Principal", func(p admin.Program) string { return p.User }),
		textColumn("host", "Host", func(p admin.Program) string { return p.Host }),
		textColumn("software", "Software", func(p admin.Program) string { return p.Software + p.Version }),
		textColumn("nodes", "Nodes", func(p admin.Program) string { return joined(p.Nodes, ",") }),
		numberColumn("connections", "Connections", func(p admin.Program) int { return p.Connections }),
		numberColumn("bytes-in", "Bytes in", func(p admin.Program) int64 { return p.BytesIn }),
		numberColumn("bytes-out", "Bytes out", func(p admin.Program) int64 { return p.BytesOut }),
	), nil
}

type connectionRow struct {
	admin.Client
	Node int32
}

// Age returns the whole seconds since the connection was opened.
func (c connectionRow) Age() int64 { return int64(max(0, time.Since(c.Since)) / time.Second) }

// matches reports whether the connection has the values of those URL parameters that select connections.
func (c connectionRow) matches(query url.Values) bool {
	host, _, err := net.SplitHostPort(c.Address)
	if err != nil {
		host = c.Address
	}
	has := func(parameter, value string) bool { return !query.Has(parameter) || query.Get(parameter) == value }
	return has("id", c.ClientID) && has("principal", c.User) && has("host", host) &&
		has("node", fmt.Sprint(c.Node)) && (c.Software == "" || has("software", c.Software+"/"+c.Version))
}

type connectionsShown struct {
	List list[connectionRow]
	All  int // This includes the connections that the URL does not select.
}

func showConnections(v *pageRequest) (any, error) {
	all, err := v.clientsForTabs()
	if err != nil {
		return nil, err
	}
	var rows []connectionRow
	for _, node := range all.byNode {
		for _, connection := range node.Clients {
			if row := (connectionRow{connection, node.NodeID}); row.matches(v.query) {
				rows = append(rows, row)
			}
		}
	}
	text := func(c connectionRow) string {
		return strings.Join([]string{c.ClientID, c.User, c.Address, c.Listener}, " ")
	}
	return &connectionsShown{All: all.Connections, List: listOf(v, rows, text,
		textColumn("id", "Client ID", func(c connectionRow) string { return c.ClientID }).byDefault(),
		textColumn("address", "Address", func(c connectionRow) string { return c.Address }),
		textColumn("listener", "Listener", func(c connectionRow) string { return c.Listener }),
		numberColumn("node", "Node", func(c connectionRow) int32 { return c.Node }).ascending(),
		numberColumn("age", "Age", func(c connectionRow) int64 { return -c.Since.UnixMilli() }),
		numberColumn("requests", "Requests", func(c connectionRow) int64 { return c.Requests }),
		numberColumn("bytes-in", "Bytes in", func(c connectionRow) int64 { return c.BytesIn }),
		numberColumn("bytes-out", "Bytes out", func(c connectionRow) int64 { return c.BytesOut }),
	)}, nil
}
