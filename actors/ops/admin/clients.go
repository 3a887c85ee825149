package admin

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"time"
)

// Client is an open connection of a Kafka client. The counts are since it was opened.
type Client struct {
	Software string    `json:"software"` // as the client calls itself; empty if it does not
	Version  string    `json:"version"`
	ClientID string    `json:"client_id"`
	User     string    `json:"user"` // by Kafka's type and name: User:ann
	Address  string    `json:"address"`
	Listener string    `json:"listener"`
	Since    time.Time `json:"since"`
	Requests int64     `json:"requests"`
	BytesIn  int64     `json:"bytes_in"`
	BytesOut int64     `json:"bytes_out"`
}

// Clients are the connections of one node, the oldest first.
type Clients struct {
	NodeID  int32    `json:"node_id"`
	Clients []Client `json:"clients"`
}

// listClients shows who is connected.
func listClients(o *Options, w http.ResponseWriter, _ *http.Request) {
	writeClients(w, o.Status().NodeID, o.Clients())
}

func writeClients(w http.ResponseWriter, nodeID int32, clients []Client) {
	slices.SortFunc(clients, func(a, b Client) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Address, b.Address))
	})
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(Clients{NodeID: nodeID, Clients: clients}) // fails if the caller has gone
}
