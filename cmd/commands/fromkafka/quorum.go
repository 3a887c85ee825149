package fromkafka

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
)

const votersProperty = "controller.quorum.voters"

// convertQuorum makes peers of the voters if this broker is one of them. Otherwise the file does not name
// the other brokers.
func (c *conversion) convertQuorum(endpoints []endpoint) {
	voters, own := c.pairs(votersProperty, "@"), fmt.Sprint(c.settings["node_id"])
	controller := slices.IndexFunc(endpoints, func(one endpoint) bool { return one.controller })
	switch {
	case voters[own] == "":
		name, _ := c.file.Lookup(votersProperty, "controller.quorum.bootstrap.servers", "zookeeper.connect")
		c.task(cmp.Or(name, votersProperty), "The file does not list the brokers, so the result is a single "+
			"node. For a cluster, add [[peers]], and peer_secret or [peer_tls].")
		return
	case controller < 0:
		c.refuse("controller.listener.names", "names none of the listeners, although this node is a voter")
		return
	case len(voters) == 1:
		return
	}
	client := endpoints[slices.IndexFunc(endpoints, func(one endpoint) bool { return !one.controller })]
	c.convertVoters(voters, own, client)
	c.settings["bind.raft"] = endpoints[controller].bind
	c.securePeers(endpoints, endpoints[controller])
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
		c.peers = append(c.peers, table{"id": id, "kafka": kafka, "raft": voters[key]})
	}
	c.task(votersProperty, "Check the kafka addresses in [[peers]], which are derived from this broker's port. "+
		"Brokers that are no voters start with --join.")
}

// splitAddress returns the port 0 for an invalid address.
func splitAddress(address string) (host string, port int) {
	host, text, _ := net.SplitHostPort(address)
	port, _ = strconv.Atoi(text)
	return host, port
}

// securePeers protects the Raft port if Kafka protects replication or the quorum, since it carries both. With
// SASL alone it asks for certificates too, because a secret cannot be printed and the port must not be open.
func (c *conversion) securePeers(endpoints []endpoint, link endpoint) {
	replication := c.file.Get("inter.broker.listener.name", "security.inter.broker.protocol")
	for _, one := range endpoints {
		if strings.EqualFold(one.name, replication) && one.security != "plaintext" && !link.encrypted() {
			link = one
		}
	}
	if link.security == "plaintext" {
		return
	}
	keys := c.pemFile(link, "keystore")
	c.settings["peer_tls.cert"], c.settings["peer_tls.key"] = keys, keys
	c.settings["peer_tls.ca"] = c.pemFile(link, "truststore")
	c.task("inter.broker.listener.name", "Nodes authenticate each other by peer_tls, with certificates for "+
		"their raft hosts. If you need no encryption, replace it by the same CHRONIK_PEER_SECRET on all nodes.")
}
