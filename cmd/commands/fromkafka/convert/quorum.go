package convert

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

const (
	votersProperty    = "controller.quorum.voters"
	bootstrapProperty = "controller.quorum.bootstrap.servers"
	zooKeeperProperty = "zookeeper.connect"
)

// convertQuorum makes peers of the voters if this broker is one of them. Otherwise the file does not name
// the other brokers.
func (c *conversion) convertQuorum(endpoints []endpoint) {
	voters, own := c.pairs(votersProperty, "@"), fmt.Sprint(c.settings["node_id"])
	controller := slices.IndexFunc(endpoints, func(one endpoint) bool { return one.controller })
	link := endpoint{security: "plaintext"}
	if controller >= 0 {
		link = endpoints[controller]
	}
	name, _ := c.file.Lookup(votersProperty, bootstrapProperty, zooKeeperProperty)
	switch {
	case c.native.Join != "" || len(c.native.Peers) > 0:
		if name != "" {
			c.env.warn(name, "join or [[peers]] names the nodes in its place")
		}
		c.securePeers(endpoints, link)
		return
	case voters[own] == "" && c.env != nil:
		if name != "" && !c.isOnlyBroker(name, endpoints, link) {
			c.task(name, "This broker is not among the voters of a static quorum, so it would form a cluster of its "+
				"own. List the brokers by their %s in %s, or set CHRONIK_JOIN. For a single node, remove the variable.",
				c.env.variable(kafkaconfig.NodeID), c.env.variable(votersProperty))
		}
		return
	case voters[own] == "":
		c.task(cmp.Or(name, votersProperty), "The file does not list the brokers, so the result is a single "+
			"node. For a cluster, add [[peers]], and peer_secret or [peer_tls].")
		return
	case controller < 0:
		c.refuse("controller.listener.names", "names none of the listeners, although this node is a voter")
		return
	case len(voters) == 1:
		if c.native.Bind.Raft != "" {
			c.securePeers(endpoints, link)
		}
		return
	}
	client := endpoints[slices.IndexFunc(endpoints, func(one endpoint) bool { return !one.controller })]
	c.convertVoters(voters, own, client)
	c.set("bind.raft", link.bind, "listeners")
	c.securePeers(endpoints, link)
}

// isOnlyBroker reports whether a broker without a list of voters may run alone. Its properties cannot prove
// that there are no others. So the conditions hold for at most one broker of a cluster, and the rest refuse.
func (c *conversion) isOnlyBroker(property string, endpoints []endpoint, controller endpoint) (only bool) {
	switch property {
	case zooKeeperProperty:
		only = c.settings["node_id"] == int64(1) &&
			(c.env.bitnami || c.file.Get(kafkaconfig.OffsetsReplication) == "1")
	case bootstrapProperty:
		host, port := splitAddress(strings.ToLower(c.file.Get(property)))
		_, ownPort := splitAddress(controller.bind)
		only = port != 0 && port == ownPort && slices.ContainsFunc(endpoints, func(e endpoint) bool {
			ownHost, _ := splitAddress(cmp.Or(e.advertise, e.bind))
			return host == ownHost || host == "localhost" || host == "127.0.0.1"
		})
	}
	if only {
		c.env.warn(property, "it names no other broker, so this node runs alone")
	}
	return only
}

// convertVoters assumes that the Kafka port is as far from the controller port on every node. That holds for
// equal ports on different machines, and for the usual layouts on one machine.
func (c *conversion) convertVoters(voters map[string]string, own string, client endpoint) {
	_, ownPort := splitAddress(voters[own])
	_, kafkaPort := splitAddress(cmp.Or(client.advertise, client.bind))
	for _, key := range slices.Sorted(maps.Keys(voters)) {
		id, err := strconv.Atoi(key)
		host, port := splitAddress(voters[key])
		if err != nil || port == 0 {
			c.refuse(votersProperty, "each entry has to be ID@HOST:PORT")
			return
		}
		kafka := net.JoinHostPort(host, strconv.Itoa(port-ownPort+kafkaPort))
		if c.env != nil { // Nobody would check the guess, and each node registers its own listeners.
			kafka = net.JoinHostPort(host, "0")
		}
		c.peers = append(c.peers, table{"id": id, "kafka": kafka, "raft": voters[key]})
	}
	c.remind(votersProperty, "Check the kafka addresses in [[peers]], which are derived from this broker's "+
		"port. Brokers that are no voters start with --join.")
}

// splitAddress returns the port 0 for an invalid address.
func splitAddress(address string) (host string, port int) {
	host, text, _ := net.SplitHostPort(address)
	port, _ = strconv.Atoi(text)
	return host, port
}

// keepPlaintextQuorum accepts an open Raft port where Kafka has a PLAINTEXT controller, in a cluster
// that lets everybody in anyway. With logins or ACLs, that port would be the way around them.
func (c *conversion) keepPlaintextQuorum() {
	isOpen := c.loginCause == "" && !c.native.HasLogins()
	if isOpen && len(c.peers) > 0 && !c.native.HasPeerChoice() && c.settings["peer_tls.cert"] == nil {
		c.set("peer_secret", config.NoPeerSecret, votersProperty)
	}
}

// securePeers protects the Raft port if Kafka protects replication or the quorum, since it carries both. With
// SASL alone a file gets certificates too, because a secret cannot be printed and the port must not be open.
func (c *conversion) securePeers(endpoints []endpoint, link endpoint) {
	name, replication := c.file.Lookup("inter.broker.listener.name", "security.inter.broker.protocol")
	property, replication := "controller.listener.names", cmp.Or(replication, "plaintext")
	isNamed := func(e endpoint) bool { return strings.EqualFold(e.name, replication) }
	for _, e := range endpoints {
		if isNamed(e) && e.security != "plaintext" && !link.encrypted() {
			link, property = e, cmp.Or(name, "listener.security.protocol.map")
		}
	}
	if !strings.EqualFold(replication, "plaintext") && !slices.ContainsFunc(endpoints, isNamed) {
		c.task(name, "It names none of the listeners, so the protection of the links between nodes is unknown.")
	}
	if link.security == "plaintext" || c.native.PeerTLS.Cert != "" {
		return
	}
	if c.env != nil && !link.encrypted() {
		if c.native.PeerSecret == "" {
			c.task(property, "Nodes do not use SASL with each other. Set the same CHRONIK_PEER_SECRET on all of "+
				"them; openssl rand -hex 32 makes one.")
		}
		return
	}
	files := c.keyStore(link)
	maps.Copy(files, c.trustStore(link))
	files["key"] = cmp.Or(files["key"], files["cert"])
	for key, value := range files {
		if value != "" {
			c.set("peer_tls."+key, value, property)
		}
	}
	c.remind("inter.broker.listener.name", "Nodes authenticate each other by peer_tls, with certificates for "+
		"their raft hosts. If you need no encryption, replace it by the same CHRONIK_PEER_SECRET on all nodes.")
}
