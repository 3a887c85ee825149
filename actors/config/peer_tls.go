package config

// IsRequired reports whether all connections between nodes use TLS.
func (t PeerTLS) IsRequired() bool { return t.Cert != "" && !t.AllowPlaintext }

// PeerTLSWarnings says what is left to do of turning TLS between nodes on or off.
func (c *Config) PeerTLSWarnings() []string {
	switch {
	case c.Bind.Raft == "":
	case c.PeerTLS.AllowPlaintext:
		return []string{"peer_tls.allow_plaintext is set, so nodes can connect without a certificate and " +
			"unencrypted; remove it when all nodes have [peer_tls]"}
	case c.PeerTLS.IsRequired() && c.PeerSecret != "":
		return []string{"peer_secret has no use while [peer_tls] requires certificates; remove it"}
	}
	return nil
}
