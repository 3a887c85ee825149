package config

import (
	"cmp"
	"fmt"
	"math"
	"net"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// raftPortBase plus the node id is the default Raft port of a node that joins a cluster on its own machine.
const raftPortBase = 5000

// JoinLogin is the table [join_login]: the login with which a joining node calls cluster add-node, if neither
// peer_secret nor its certificate proves that it may join.
type JoinLogin struct {
	User     string `toml:"user" scope:"node" flag:"--user" help:"user as whom a joining node calls cluster add-node if it has no other proof; with join, CHRONIK_USER is the default"`
	Password string `toml:"password" scope:"node" is:"secret" help:"password of join_login.user; with join, CHRONIK_PASSWORD is the default"`
	Token    string `toml:"token" scope:"node" is:"secret" help:"OAuth access token, in place of join_login.user"`
	CA       string `toml:"ca" scope:"node" is:"path" flag:"--ca" help:"PEM file with the CAs of the HTTPS listener that a joining node calls, besides admin.tls.ca and peer_tls.ca"`
}

// JoinAddresses returns the addresses in Join. After Complete they have the form HOST:PORT.
func (c *Config) JoinAddresses() []string { return splitList(c.Join) }

// JoinHostPatterns returns the patterns in JoinHosts, in lower case and in the syntax of path.Match.
func (t PeerTLS) JoinHostPatterns() []string { return splitList(strings.ToLower(t.JoinHosts)) }

func splitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

// completeJoin writes the join addresses as HOST:PORT, and checks the settings that belong to joining.
func (c *Config) completeJoin(found *problems) {
	if strings.ContainsAny(c.Join, "@?#") { // The text may have a password, and is not shown.
		found.add("", "join", "takes only HOST:PORT; credentials belong in [join_login]")
		return
	}
	var addresses []string
	for _, text := range c.JoinAddresses() {
		if scheme, rest, _ := strings.Cut(strings.ToLower(text), "://"); scheme == "http" || scheme == "https" {
			text = strings.TrimSuffix(rest, "/")
		}
		address, err := hostPort(text, "", defaultRaftPort)
		if host, port, _ := net.SplitHostPort(address); err != nil || wildcard(host) || port == "0" {
			found.add("", "join", fmt.Sprintf("%q is not the HOST:PORT of another node's Raft listener", text))
			return
		}
		if !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}
	if len(addresses) == 0 && strings.TrimSpace(c.Join) != "" {
		found.add("", "join", "has no address")
		return
	}
	c.Join = strings.Join(addresses, ",")
	for _, pattern := range c.PeerTLS.JoinHostPatterns() {
		if _, err := path.Match(pattern, ""); err != nil {
			found.add("", "peer_tls.join_hosts", fmt.Sprintf("%q is not a host, or a pattern with *", pattern))
		}
	}
}

// applyLoginVariables lets a joining node log in with the environment variables of the CLI.
func (c *Config) applyLoginVariables(environ []string) {
	if c.Join == "" {
		return
	}
	login := &c.JoinLogin
	login.User = cmp.Or(login.User, variable(environ, "CHRONIK_USER"))
	for _, pair := range environ {
		if password, is := strings.CutPrefix(pair, "CHRONIK_PASSWORD="); is { // Quotes and blanks belong to it.
			login.Password = cmp.Or(login.Password, strings.TrimRight(password, "\r\n"))
		}
	}
}

// joinsRemotely reports whether a join address is not a loopback address.
func (c *Config) joinsRemotely() bool { return namesOtherHost(c.JoinAddresses()...) }

// raftPort returns the default port of the Raft listener.
func (c *Config) raftPort() string {
	port := raftPortBase + int64(c.NodeID)
	if c.Join == "" || c.joinsRemotely() || port > math.MaxUint16 {
		return portOf(c.own().Raft, defaultRaftPort)
	}
	return portOf(c.own().Raft, strconv.FormatInt(port, 10))
}

// joinHost returns the host that a node advertises for a wildcard address if it joins other machines, which
// could not reach localhost. As in Kafka, the last resort is the machine's name. Any other node gets "".
func (c *Config) joinHost() string {
	if !c.joinsRemotely() {
		return ""
	}
	name, _ := os.Hostname()                                        // Without a name, localhost is advertised.
	address, _ := hostPort(c.Advertise.Raft, name, defaultRaftPort) // completeRaft reports the error.
	host, _, _ := net.SplitHostPort(address)
	return host
}

// ownKafka returns an address whose host the entries of [[listeners]] advertise for a wildcard, or "".
func (c *Config) ownKafka() string {
	if host := c.joinHost(); c.own().Kafka == "" && host != "" {
		return net.JoinHostPort(host, defaultKafkaPort)
	}
	return c.own().Kafka
}
