package setup

import (
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/pki"
	"github.com/chronik-go/chronik/internal/textfile"
)

// openNode is the configuration with which a node of an open cluster runs.
type openNode struct {
	settings *config.Config
	source   *config.Source
}

// addRunning adds the node that has this file.
func (c *cluster) addRunning(path string) error {
	old, source, err := session.ReadSettings(path, nil)
	switch {
	case err != nil:
		return err
	case old.HasLogins(), len(old.Listeners) > 0,
		old.PeerTLS.Cert+old.Admin.TLS.Cert+old.Registry.TLS.Cert != "":
		return ops.Misuse("%s has listeners, TLS or ACLs already; --from takes the files of an open cluster", path)
	case old.Bind.Kafka == config.Off || old.Bind.Metrics == config.Off:
		return ops.Misuse("%s turns off bind.kafka or bind.metrics, which the rolling restarts need", path)
	}
	n := &node{
		Cluster: c, ID: old.NodeID, open: &openNode{old, source}, Raft: old.Advertise.Raft, BindRaft: old.Bind.Raft,
		Kafka: old.Advertise.Kafka, BindKafka: old.Bind.Kafka, HTTP: old.Bind.Metrics,
	}
	if n.Host, err = pki.ParseHost(hostOf(n.Kafka)); err != nil {
		return ops.Misuse("%s: %v", path, err)
	}
	if host, port, _ := net.SplitHostPort(n.HTTP); config.IsLoopback(host) { // It now gets TLS and logins.
		n.HTTP = net.JoinHostPort(hostOf(n.BindKafka), port)
	}
	c.Nodes = append(c.Nodes, n)
	return nil
}

// choosePorts gives the secured listener of each running node the first port after its open one that no node
// of its machine uses.
func (c *cluster) choosePorts() {
	for _, n := range c.Nodes {
		var taken []int
		for _, other := range c.Nodes {
			if old := other.open.settings; n.sharesMachine(other) {
				for _, address := range []string{
					old.Bind.Kafka, other.BindKafka, other.BindRaft, other.HTTP, old.Registry.Bind,
				} {
					taken = append(taken, portOf(address))
				}
			}
		}
		for slices.Contains(taken, portOf(n.BindKafka)) || n.Kafka == n.Raft {
			n.Kafka, n.BindKafka = nextPort(n.Kafka), nextPort(n.BindKafka)
		}
	}
}

// checkPeers refuses to leave out a node, which the second restart would cut off.
func (n *node) checkPeers() error {
	for _, peer := range n.open.settings.Peers {
		if !slices.ContainsFunc(n.Cluster.Nodes, func(other *node) bool { return other.ID == peer.ID }) {
			return ops.Misuse("%s lists node %d, whose file is missing; if that node has left, remove its entry",
				n.open.source.Path, peer.ID)
		}
	}
	return nil
}

// HasRegistry reports whether the node runs the schema registry.
func (n *node) HasRegistry() bool { return n.open != nil && n.open.settings.Registry.IsOn() }

// securedFiles returns the node's file for the first rolling restart, and that for the second. They have its
// other settings, without their comments.
func (n *node) securedFiles() (transition, final []byte, err error) {
	file := table{}
	text, err := textfile.DecodeUTF8(n.open.source.Text)
	if err == nil {
		err = toml.Unmarshal(text, &file)
	}
	if err != nil {
		return nil, nil, err
	}
	var security table
	if err := toml.Unmarshal(render("security", n), &security); err != nil {
		return nil, nil, err
	}
	merge(file, security)
	set := func(key string, value any) { merge(file, tableOf(key, value)) }
	for _, lenient := range []string{
		"access.open_unruled", "access.disconnect_revoked", "admin.require_login", "admin.require_tls",
		"admin.public_metrics",
	} {
		set(lenient, nil)
	}
	set("bind.kafka", n.open.settings.Bind.Kafka)
	set("bind.metrics", n.HTTP)
	set("access.super_users", "User:admin;User:ANONYMOUS")
	if n.Raft != "" { // Their defaults follow the open listener.
		set("bind.raft", n.BindRaft)
		set("advertise.raft", n.Raft)
		set("peer_tls.allow_plaintext", true)
	}
	if transition, err = toml.Marshal(file); err != nil {
		return nil, nil, err
	}
	set("bind.kafka", config.Off)
	set("access.super_users", "User:admin")
	for _, open := range []string{
		"peer_tls.allow_plaintext", "peer_secret", "peer_secret_file", "advertise.kafka", "advertise.kafka_port",
	} {
		set(open, nil)
	}
	final, err = toml.Marshal(file)
	return transition, final, err
}

// table is a decoded TOML table.
type table = map[string]any

// tableOf returns a table that has one dotted key.
func tableOf(key string, value any) table {
	if first, rest, isDotted := strings.Cut(key, "."); isDotted {
		return table{first: tableOf(rest, value)}
	}
	return table{key: value}
}

// merge lays changes over a table. A change to nil removes the key, and so does an empty table.
func merge(into, changes table) {
	for key, value := range changes {
		if inner, isTable := value.(table); isTable {
			merged, _ := into[key].(table)
			if merged == nil {
				merged = table{}
			}
			merge(merged, inner)
			if value = merged; len(merged) == 0 {
				value = nil
			}
		}
		if into[key] = value; value == nil {
			delete(into, key)
		}
	}
}

// hostOf, portOf and nextPort take an address that config.Load has completed.
func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	return host
}

func portOf(address string) int {
	_, port, _ := net.SplitHostPort(address)
	number, _ := strconv.Atoi(port) // A listener that is off gives 0.
	return number
}

func nextPort(address string) string {
	return net.JoinHostPort(hostOf(address), strconv.Itoa(portOf(address)+1))
}

// IsNew reports whether the node has never run.
func (n *node) IsNew() bool { return n.open == nil }
