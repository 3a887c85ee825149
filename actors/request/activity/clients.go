package activity

import "github.com/chronik-go/chronik/internal/evidence"

// Clients is the set of clients that a query names.
type Clients struct {
	exact      map[evidence.Client]bool
	ids, hosts map[string]bool
}

// NewClients returns the set of the given clients.
func NewClients(list []evidence.Client) Clients {
	c := Clients{exact: map[evidence.Client]bool{}, ids: map[string]bool{}, hosts: map[string]bool{}}
	for _, client := range list {
		c.exact[client], c.ids[client.ID], c.hosts[client.Host] = true, true, true
	}
	return c
}

// Match reports whether the set has the client's id. It returns the client without its host unless the set
// has that too, so that a report reveals no address.
func (c Clients) Match(client evidence.Client) (evidence.Client, bool) {
	if !c.exact[client] {
		client.Host = ""
	}
	return client, c.ids[client.ID]
}

// HasHost reports whether a client of the set is on a host.
func (c Clients) HasHost(host string) bool { return c.hosts[host] }
