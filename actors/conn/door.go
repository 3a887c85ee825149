package conn

import (
	"crypto/tls"
	"crypto/x509"

	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// Door is what the connections of one listener have in common: how clients come in there. It is built once
// and never changes.
type Door struct {
	Name string // of the listener, as clients and configuration know it
	// TLS encrypts the connections; nil: they are plain.
	TLS *tls.Config
	// Owner returns the principal of a client by its certificate, which is nil if it has shown none. The error
	// says why it may not come in. Nil: certificates name nobody.
	Owner func(*x509.Certificate) (string, error)
	// Logins checks who logs in; nil: nobody does.
	Logins *login.Book
	// Principal is who comes in here if neither of these finds out; "": nobody is known.
	Principal string
	// Groups are the groups of Principal, from the claim of an OAuth token.
	Groups acl.Groups
}
