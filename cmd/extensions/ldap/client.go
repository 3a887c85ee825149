package ldap

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"

	"github.com/go-ldap/ldap/v3"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

func init() { login.LDAP.Fill(newClient) }

// maxResponseBytes bounds all that a server sends for one login.
const maxResponseBytes = 8 << 20

var attributeName = lazy.Regexp(`^[A-Za-z][A-Za-z0-9-]*$`)

// client implements login.DirectoryClient.
type client struct {
	config.LDAP
	roots     *x509.CertPool // nil: those of the system
	groupBase *ldap.DN
}

func newClient(settings config.LDAP) (_ login.DirectoryClient, err error) {
	c := &client{LDAP: settings}
	if c.BindDN != "" && c.BindPassword == "" {
		return nil, errors.New("ldap.bind_password: is missing, although bind_dn is set")
	}
	if !attributeName().MatchString(c.UserAttribute) {
		return nil, fmt.Errorf("ldap.user_attribute: %q is no name of an attribute", c.UserAttribute)
	}
	if c.CA != "" {
		c.roots, err = pemfile.Pool(c.CA)
	}
	_, baseErr := ldap.ParseDN(c.UserBase)
	_, templateErr := ldap.ParseDN(c.UserDN)
	var groupsErr error
	c.groupBase, groupsErr = ldap.ParseDN(c.GroupBase)
	return c, cmp.Or(
		named("ca", err), named("user_base", baseErr), named("user_dn", templateErr),
		named("group_base", groupsErr), named("user_filter", checkFilter(c.UserFilter)),
		named("group_filter", checkFilter(c.GroupFilter)),
	)
}

// named puts the key of a setting before an error, which may be nil.
func named(key string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("ldap.%s: %w", key, err)
}

func checkFilter(filter string) (err error) {
	if filter != "" {
		_, err = ldap.CompileFilter(filter)
	}
	return err
}

// LogIn implements login.DirectoryClient.
func (c *client) LogIn(ctx context.Context, server, user, password string) (login.DirectoryEntry, error) {
	conn, err := c.connect(ctx, server)
	if err != nil {
		return login.DirectoryEntry{}, err
	}
	defer conn.Close()
	entry, err := c.authenticate(conn, user, password)
	if err != nil {
		return login.DirectoryEntry{}, err
	}
	// An entry with two names would be two principals, of which a DENY rule may name only one.
	names := entry.GetEqualFoldAttributeValues(c.UserAttribute)
	if len(names) != 1 || names[0] == "" {
		return login.DirectoryEntry{},
			login.Rejection(fmt.Sprintf("the entry shows %d values of %s, not one", len(names), c.UserAttribute))
	}
	groups, err := c.groupsOf(conn, entry, names[0])
	return login.DirectoryEntry{User: names[0], Groups: groups}, err
}

// Probe implements login.DirectoryClient. It fails no bind, which the directory might count as an attack.
func (c *client) Probe(ctx context.Context, server string) error {
	conn, err := c.connect(ctx, server)
	if err != nil {
		return err
	}
	defer conn.Close()
	if c.BindDN == "" {
		return nil
	}
	nobody := rand.Text()
	if _, err = c.findUser(conn, nobody); errors.Is(err, errNoEntry) {
		_, err = c.groupsOf(conn, &ldap.Entry{DN: c.decoyDN()}, nobody)
	}
	return err
}

// decoyDN returns the DN of no entry.
func (c *client) decoyDN() string { return "cn=" + rand.Text() + "," + c.UserBase }

// connect returns a connection over verified TLS, which breaks when ctx ends.
func (c *client) connect(ctx context.Context, server string) (*ldap.Conn, error) {
	address, err := url.Parse(server)
	if err != nil {
		return nil, err
	}
	startsTLS, port := address.Scheme == "ldap", ldap.DefaultLdapsPort
	if startsTLS {
		port = ldap.DefaultLdapPort
	}
	target := net.JoinHostPort(address.Hostname(), cmp.Or(address.Port(), port))
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = socket.Close() }) // It is usually closed already.
	var transport net.Conn = limitedConn{socket, io.LimitReader(socket, maxResponseBytes)}
	encryption := tlspolicy.Trusting(c.roots)
	encryption.ServerName = address.Hostname()
	if !startsTLS {
		secured := tls.Client(transport, encryption)
		if err := secured.HandshakeContext(ctx); err != nil {
			_ = socket.Close() // The first error has the cause.
			return nil, err
		}
		transport = secured
	}
	conn := ldap.NewConn(transport, !startsTLS)
	conn.Start()
	if startsTLS {
		if err := conn.StartTLS(encryption); err != nil {
			_ = conn.Close() // The first error has the cause.
			return nil, fmt.Errorf("StartTLS: %w", err)
		}
	}
	return conn, nil
}

type limitedConn struct {
	net.Conn
	limited io.Reader
}

// Read implements net.Conn.
func (c limitedConn) Read(to []byte) (int, error) { return c.limited.Read(to) }
