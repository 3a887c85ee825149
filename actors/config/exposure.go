package config

import (
	"fmt"
	"strings"
)

// NoPeerSecret is the value of PeerSecret that accepts a Raft listener without authentication.
const NoPeerSecret = "none"

// Exposures returns the ways in which a node with this complete configuration would let somebody in, although
// no setting says so. A node does not start with one. Complete does not report them, because a command reads
// the same file to reach its node, and may lack the node's secrets.
func (c *Config) Exposures() []Problem {
	var found problems
	if c.Bind.Raft != "" && !IsLoopback(c.Bind.Raft) && !c.HasPeerChoice() {
		found.add("", "peer_secret", fmt.Sprintf("is missing, so anybody who reaches the Raft port %s could act "+
			"as a node. Give all nodes the same secret, as of `openssl rand -hex 32`, or [peer_tls] without "+
			`allow_plaintext. A cluster that runs without one takes "SECRET none" on each node first. `+
			`peer_secret = "none" accepts the risk`,
			c.Bind.Raft))
	}
	c.directoryExposures(&found)
	issuers := c.TokenIssuers()
	for i, one := range issuers {
		if c.SignsOnEverybody(one) {
			found.add("", c.tableOf(one)+".client_id", "would make everybody who can sign on at "+one.Issuer+
				" an administrator; set access.acls = true, or required_claims for that issuer")
		}
		if c.RivalsKerberos(one) {
			found.add("", c.tableOf(one)+"."+UserPrefixKey, "is missing, so the tokens of "+one.Issuer+" could act "+
				"as the users of Kerberos; give the issuer a prefix, or set kerberos.share_names = true")
		}
		for _, earlier := range issuers[:i] {
			for _, key := range c.ambiguousPrefixes(earlier, one) {
				found.add("", issuersKey+"."+key, fmt.Sprintf("is missing, so the tokens of %s and %s could act as "+
					`each other's users or groups; give one of them a prefix, or set %s = "" for both`,
					earlier.Issuer, one.Issuer, key))
			}
		}
	}
	return found
}

// HasPeerChoice reports whether the settings say how nodes authenticate each other, even if that is not at
// all.
func (c *Config) HasPeerChoice() bool {
	return strings.TrimSpace(c.PeerSecret) != "" || c.PeerTLS.IsRequired()
}
