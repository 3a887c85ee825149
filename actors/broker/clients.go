package broker

import (
	"context"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// Clients lists the open connections.
func (r *report) Clients() []admin.Client {
	clients := []admin.Client{}
	for _, one := range r.connections() {
		clients = append(clients, describeConnection(one))
	}
	return clients
}

// Kill closes the selected connections and returns them.
func (r *report) Kill(ctx context.Context, selection admin.KillClients) ([]admin.Client, error) {
	clients := []admin.Client{}
	var selected []conn.Info
	for _, one := range r.connections() {
		if client := describeConnection(one); selection.Matches(client) {
			clients, selected = append(clients, client), append(selected, one)
		}
	}
	return clients, conn.Kill(ctx, selected)
}

func (r *report) connections() []conn.Info {
	if list := r.state.Load().listConns; list != nil {
		return list()
	}
	return nil
}

func describeConnection(one conn.Info) admin.Client {
	return admin.Client{
		Software: one.Software, Version: one.SoftwareVersion, ClientID: one.ID, User: one.Principal,
		Address: one.Address, Listener: one.Listener, Since: one.Since,
		Requests: one.Requests, BytesIn: one.BytesIn, BytesOut: one.BytesOut,
	}
}
