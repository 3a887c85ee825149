package tlsfiles

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"net/url"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login/certs"
)

// Endpoint has the arguments of certs.Open for one port.
type Endpoint struct {
	Files   certs.Files
	Options certs.Options
}

// CAFile is a file of CAs with which the node verifies a server.
type CAFile struct {
	Setting, Path string
	Optional      bool // The node starts even if the file is unusable.
}

// Listener describes a Kafka listener of a completed configuration.
func Listener(l *config.Listener) Endpoint {
	return Endpoint{filesOf(l.TLS), certs.Options{
		Listener: l.Name, Hosts: appendHost(nil, l.Advertise), MinVersion: versions[l.TLS.MinVersion],
	}}
}

var versions = map[string]uint16{config.TLS12: tls.VersionTLS12, config.TLS13: tls.VersionTLS13}

func filesOf(t config.ListenerTLS) certs.Files {
	return certs.Files{
		Cert: t.Cert, Key: t.Key, CA: t.CA, CRL: t.CRL, Clients: t.Clients,
		Password: t.Password, KeyPassword: t.KeyPassword, CAPassword: t.CAPassword,
	}
}

func httpFilesOf(t config.AdminTLS) certs.Files {
	return certs.Files{
		Cert: t.Cert, Key: t.Key, CA: t.CA, CRL: t.CRL, Clients: t.Clients,
		Password: t.Password, KeyPassword: t.KeyPassword, CAPassword: t.CAPassword,
	}
}

// Client returns certs.Client for a program that has the configuration c of the endpoint's node. It trusts
// the CAs in the PEM files moreCAs, and that of the links between nodes, which the nodes trust with all data.
func (e Endpoint) Client(c *config.Config, host string, moreCAs ...string) *tls.Config {
	var trusted []certs.TrustFile
	for _, path := range moreCAs {
		trusted = append(trusted, certs.TrustFile{Path: path})
	}
	peers := certs.TrustFile{Path: c.PeerTLS.CA, Password: c.PeerTLS.CAPassword}
	return certs.Client(e.Files, host, append(trusted, peers)...)
}

// Admin describes the HTTP listener. It advertises no host, so names are checked only in a renewal.
func Admin(c *config.Config) Endpoint {
	return Endpoint{
		httpFilesOf(c.Admin.TLS),
		certs.Options{
			Listener: "admin", OwnClient: true, KeepHosts: adminHosts(c), MinVersion: versions[c.Admin.TLS.MinVersion],
		},
	}
}

// adminHosts returns the hosts of the configuration that lead to the HTTP listener.
func adminHosts(c *config.Config) (hosts []string) {
	if console, err := url.Parse(c.Admin.ConsoleURL); err == nil && console.Hostname() != "" {
		hosts = append(hosts, console.Hostname())
	}
	return append(hosts, hostsOf(c, c.Bind.Metrics)...)
}

// Registry describes the listener of the schema registry. As with Admin, names are checked only in a renewal.
func Registry(c *config.Config) Endpoint {
	return Endpoint{
		httpFilesOf(config.AdminTLS(c.Registry.TLS)),
		certs.Options{
			Listener: "registry", KeepHosts: hostsOf(c, c.Registry.Bind),
			MinVersion: versions[c.Registry.TLS.MinVersion],
		},
	}
}

// hostsOf returns the hosts of the configuration that lead to a listener with the address bind.
func hostsOf(c *config.Config, bind string) (hosts []string) {
	bound, _, _ := net.SplitHostPort(bind)
	address, _ := netip.ParseAddr(bound) // A host name gives the zero address.
	switch {
	case address.IsLoopback() || bound == "localhost":
		return append(hosts, bound, "localhost")
	case address.IsUnspecified():
		hosts = append(hosts, "localhost", "127.0.0.1")
	default:
		hosts = append(hosts, bound)
	}
	for _, one := range c.KafkaListeners() {
		hosts = appendHost(hosts, one.Advertise)
	}
	return append(hosts, Peers(c).Options.Hosts...)
}

// Peers describes the links between nodes. Peers try both the advertised address and the one in [[peers]].
func Peers(c *config.Config) Endpoint {
	t, hosts := &c.PeerTLS, appendHost(nil, c.Advertise.Raft)
	for _, peer := range c.Peers {
		if peer.ID == c.NodeID {
			hosts = appendHost(hosts, peer.Raft)
		}
	}
	return Endpoint{
		certs.Files{
			Cert: t.Cert, Key: t.Key, CA: t.CA, CRL: t.CRL, Clients: config.CertificatesRequired,
			Password: t.Password, KeyPassword: t.KeyPassword, CAPassword: t.CAPassword,
		},
		certs.Options{Listener: "peers", Peer: true, Hosts: hosts, HasPeers: len(c.Peers) > 1 || c.Join != ""},
	}
}

// CAFiles returns the CA files of the services that a configuration uses.
func CAFiles(c *config.Config) []CAFile {
	var files []CAFile
	add := func(setting, path string, used bool) {
		if used && path != "" {
			files = append(files, CAFile{Setting: setting, Path: path})
		}
	}
	add("client_metrics.ca", c.ClientMetrics.CA, c.ClientMetrics.Endpoint != "")
	add("admin.registry.ca", c.Admin.Registry.CA, c.Admin.Console)
	add("ldap.ca", c.LDAP.CA, c.LDAP.URL != "")
	add("remote.ca", c.Remote.CA, c.Remote.URL != "")
	if complete := len(c.TokenIssuers()) > len(c.Issuers); complete && c.OAuth.CA != "" {
		files = append(files, CAFile{Setting: "oauth.ca", Path: c.OAuth.CA, Optional: !c.NeedsTokenIssuers()})
	}
	for i, issuer := range c.Issuers {
		add(fmt.Sprintf("issuers.%d.ca", i+1), issuer.CA, true)
	}
	return files
}

func appendHost(hosts []string, address string) []string {
	if host, _, err := net.SplitHostPort(address); err == nil && host != "" {
		return append(hosts, host)
	}
	return hosts
}
