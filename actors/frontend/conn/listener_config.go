package conn

import (
	"crypto/tls"
	"crypto/x509"

	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// ListenerConfig has the TLS and authentication settings that the connections of one listener share. It is
// immutable.
type ListenerConfig struct {
	Name string // the listener's name in the configuration
	// TLS is the server's TLS configuration, or nil for plaintext.
	TLS *tls.Config
	// CertPrincipal maps a client certificate to a principal. Its argument is nil if the client presented
	// none. An error rejects the client. If CertPrincipal is nil or the listener has SASL, certificates do
	// not identify clients.
	CertPrincipal func(*x509.Certificate) (string, error)
	// Authenticator performs SASL authentication. It is nil on a listener without SASL.
	Authenticator *login.Authenticator
	// Principal is the principal of clients that neither SASL nor a certificate identifies. The default is
	// User:ANONYMOUS.
	Principal string
	// Groups are the groups of Principal, from the claim of an OAuth token.
	Groups acl.Groups
}
