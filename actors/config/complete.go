package config

import (
	"cmp"
	"fmt"
	"math"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/raftactor/link/secret"
)

const (
	defaultKafkaPort = "9092"
	defaultWALPort   = "9291"
	defaultRaftPort  = "5001"
	// metricsPortBase plus the node id is the default port of the HTTP listener, so that several nodes on
	// one machine do not collide.
	metricsPortBase = 10000
)

// Off is the value of Bind.Kafka, Bind.Metrics or Registry.Bind that disables the listener.
const Off = "off"

// Complete fills in the defaults that depend on other settings, and validates the configuration. notes are
// warnings for the log. The error is an *Error that lists the problems. A second call changes nothing.
//
// Afterwards the addresses in use have the form HOST:PORT. Bind.Kafka and Bind.Metrics may also be Off, and
// Bind.Raft and Advertise.Raft are empty on a standalone node. An advertised port of 0 stands for the port
// that the listener is bound to.
func (c *Config) Complete() (notes []string, err error) {
	var found problems
	for _, address := range []*string{&c.Bind.Kafka, &c.Bind.Metrics} {
		if strings.EqualFold(strings.TrimSpace(*address), Off) {
			*address = Off
		}
	}
	if !c.Enabled {
		notes = c.leaveCluster()
	}
	c.completePeers(&found)
	c.completeJoin(&found)
	c.completeReplication()
	c.Limits.completeBurst(c.Limits.ConnectionMemory != Default().Limits.ConnectionMemory)
	notes = append(notes, c.completeListeners(&found)...)
	notes = append(notes, c.completeIssuers(&found)...)
	notes = append(notes, c.completeKerberos(&found)...)
	c.Admin.completeConsoleURL(&found)
	c.completeBind(&found)
	notes = append(notes, c.completeAdvertise(&found)...)
	c.completeRaft(&found)
	c.completeRegistry(&found)
	c.validate(&found)
	if len(found) > 0 {
		return notes, &Error{Problems: found}
	}
	if password := c.Access.FirstUser; password != trim(password) {
		notes = append(notes, "access.first_user ends with a blank, which belongs to the password")
	}
	for _, reason := range c.Access.UnusableSuperUsers() {
		notes = append(notes, "access.super_users "+reason)
	}
	return slices.Concat(notes, c.overlappingLimits(), c.peerAuthWarnings(), c.PeerTLSWarnings(),
		c.AdminWarnings()), nil
}

// defaultProduceBurst makes room for the five requests that an idempotent producer has in flight, when each
// has 12 KiB for each of 1,000 partitions.
const defaultProduceBurst = 4

// completeBurst fills in limits.produce_burst. A configured limits.connection_memory is a strict limit,
// unless the burst is configured too.
func (l *Limits) completeBurst(memoryConfigured bool) {
	if memoryConfigured {
		l.ProduceBurst = cmp.Or(l.ProduceBurst, 1)
	}
	l.ProduceBurst = cmp.Or(l.ProduceBurst, defaultProduceBurst)
}

// peerAuthWarnings returns a warning if the peer listener is set to accept unauthenticated peers.
func (c *Config) peerAuthWarnings() []string {
	if c.Bind.Raft == "" || IsLoopback(c.Bind.Raft) || !c.HasPeerChoice() || c.PeerTLS.IsRequired() {
		return nil
	}
	switch known, _ := secret.Parse(c.PeerSecret); { // it was checked
	case !known.IsSet():
		return []string{"anybody who reaches the port for nodes can act as one: set peer_secret on all nodes, " +
			"or [peer_tls]"}
	case known.IsOpen():
		return []string{"peer_secret has the word none: nodes without a secret, and anybody else, can still " +
			"connect; remove it when all nodes have the secret"}
	}
	return nil
}

// leaveCluster turns the configuration of a cluster member into that of a standalone node.
func (c *Config) leaveCluster() (notes []string) {
	if c.maxReplication() > 1 && (c.ReplicationFactor > 1 || c.MinInsyncReplicas > 1) {
		c.ReplicationFactor, c.MinInsyncReplicas = 1, 1
		notes = append(notes, "replication_factor and min_insync_replicas are 1, "+
			"since enabled = false leaves one node")
	}
	c.Groups.OffsetsReplication = min(c.Groups.OffsetsReplication, 1)
	c.Transactions.StateReplication = min(c.Transactions.StateReplication, 1)
	c.Peers, c.Join, c.Bind.Raft, c.Advertise.Raft = nil, "", "", ""
	return notes
}

func (c *Config) completeBind(found *problems) {
	if c.Bind.Kafka != Off {
		kafka, err := c.kafkaBind()
		if err != nil {
			found.add("", "bind.kafka", err.Error())
		}
		c.localByDefault = c.localByDefault || hostOf(c.Bind.Kafka) == "" && IsLoopback(kafka)
		c.Bind.Kafka = kafka
	}
	if c.Bind.Metrics == Off {
		return
	}
	port := int64(metricsPortBase) + int64(c.NodeID)
	if c.Bind.Metrics == "" && port > math.MaxUint16 {
		found.add("", "bind.metrics", fmt.Sprintf("node id %d leaves no default port; set one", c.NodeID))
		return
	}
	metrics, err := hostPort(c.Bind.Metrics, loopbackHost, strconv.FormatInt(port, 10))
	if err != nil {
		found.add("", "bind.metrics", err.Error())
	}
	c.Bind.Metrics = metrics
}

func (c *Config) completeAdvertise(found *problems) (notes []string) {
	if c.Bind.Kafka == Off {
		if len(c.Listeners) > 0 {
			c.Advertise.Kafka = c.Listeners[0].Advertise
		}
		return nil
	}
	bindHost, bindPort, err := net.SplitHostPort(c.Bind.Kafka)
	if err != nil {
		return nil // reported by completeBind
	}
	if c.Advertise.Kafka == "" {
		c.Advertise.Kafka = c.own().Kafka
	}
	if wildcard(bindHost) {
		bindHost = c.joinHost()
	}
	given := c.Advertise.Kafka != ""
	advertised, err := hostPort(c.Advertise.Kafka, reachable(bindHost), bindPort)
	if err != nil {
		found.add("", "advertise.kafka", err.Error())
		return nil
	}
	host, port, _ := net.SplitHostPort(advertised) // hostPort just made it
	if c.Advertise.KafkaPort != 0 {
		port = strconv.Itoa(int(c.Advertise.KafkaPort))
	}
	if wildcard(host) {
		found.add("", "advertise.kafka", host+" is an address to listen on; clients need one they can connect to")
	}
	c.Advertise.Kafka = net.JoinHostPort(host, port)
	if !given && wildcard(bindHost) {
		notes = append(notes, "clients are told localhost; "+
			"set advertise.kafka or --advertise for clients on other machines")
	}
	return notes
}

// completeRaft finds the addresses of the listener for other nodes. A node without peers, join and a
// configured address has no such listener, since no other node could know it. If all nodes are reached on
// loopback, the default is to listen only there.
func (c *Config) completeRaft(found *problems) {
	first := c.Bind.Kafka
	if first == Off && len(c.Listeners) > 0 {
		first = c.Listeners[0].Bind
	} else if first == Off {
		first = allAddresses + ":0"
	}
	bindHost, _, err := net.SplitHostPort(first)
	if err != nil {
		return // reported by completeBind
	}
	own := c.own().Raft
	if c.Bind.Raft == "" && own == "" && c.Join == "" {
		c.Advertise.Raft = ""
		return
	}
	bound, err := hostPort(c.Bind.Raft, bindHost, c.raftPort())
	if err != nil {
		found.add("", "bind.raft", err.Error())
		return
	}
	hasHost := hostOf(c.Bind.Raft) != ""
	c.Bind.Raft = bound
	c.Advertise.Raft = cmp.Or(c.Advertise.Raft, own)
	bindHost, bindPort, _ := net.SplitHostPort(bound) // hostPort just made it
	if wildcard(bindHost) {
		bindHost, _, _ = net.SplitHostPort(cmp.Or(c.Advertise.Kafka, c.ownKafka())) // There may be no address.
	}
	advertised, err := hostPort(c.Advertise.Raft, reachable(bindHost), bindPort)
	if err != nil {
		found.add("", "advertise.raft", err.Error())
		return
	}
	if host, _, _ := net.SplitHostPort(advertised); wildcard(host) {
		found.add("", "advertise.raft", host+" is an address to listen on; others need one they can connect to")
	}
	if c.Join != "" && portOf(advertised, "") == "0" {
		found.add("", "bind.raft", "port 0 picks any free port, which the other nodes cannot know")
	}
	c.Advertise.Raft = advertised
	if !hasHost && hostOf(bound) != hostOf(advertised) && !namesOtherHost(c.raftAddresses()...) {
		c.Bind.Raft = net.JoinHostPort(loopbackFor(advertised), bindPort)
	}
}

func wildcard(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "" || err == nil && address.IsUnspecified()
}

// reachable returns the default advertised host of a listener that is bound to host.
func reachable(host string) string {
	if wildcard(host) {
		return "localhost"
	}
	return host
}

// portOf returns the port of a HOST:PORT, or other if address has no port.
func portOf(address, other string) string {
	if _, port, err := net.SplitHostPort(address); err == nil {
		return port
	}
	return other
}

// hostPort reads HOST, HOST:PORT, :PORT, [IPv6] or [IPv6]:PORT and fills in the missing part.
func hostPort(text, host, port string) (string, error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return net.JoinHostPort(host, port), nil
	}
	bare := text
	if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
		bare = text[1 : len(text)-1]
	}
	if validHost(bare) { // an address, IPv6 included, or a name without a port
		return net.JoinHostPort(bare, port), nil
	}
	givenHost, givenPort, err := net.SplitHostPort(text)
	if err != nil || givenHost != "" && !validHost(givenHost) {
		return "", fmt.Errorf("%q is not HOST, HOST:PORT or :PORT", text)
	}
	number, err := strconv.ParseUint(givenPort, 10, 16)
	if err != nil {
		return "", fmt.Errorf("%q has no port between 0 and %d", text, math.MaxUint16)
	}
	if givenHost != "" {
		host = givenHost
	}
	return net.JoinHostPort(host, strconv.FormatUint(number, 10)), nil
}

// maxHostLength is the longest name that DNS knows.
const maxHostLength = 253

// validHost reports whether text is an IP address or could be the name of a host.
func validHost(text string) bool {
	if _, err := netip.ParseAddr(text); err == nil {
		return true
	}
	for _, r := range text {
		letter := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
		if !letter && !strings.ContainsRune(".-_", r) {
			return false
		}
	}
	return text != "" && len(text) <= maxHostLength
}
