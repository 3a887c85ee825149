package session

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/kerberosclient"
	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// dialer returns how to connect to any node of the cluster.
func (t *target) dialer() (dialFunc, error) {
	plain := &net.Dialer{Timeout: dialTimeout}
	settings, err := t.encryption()
	if err != nil || settings == nil {
		return plain.DialContext, err
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		encrypted := tls.Dialer{NetDialer: plain, Config: settings(host)}
		conn, err := encrypted.DialContext(ctx, network, address)
		if errors.As(err, new(tls.RecordHeaderError)) || closedByServer(err) {
			return nil, fmt.Errorf("%w: %w", errNoHandshake, err)
		}
		return conn, err
	}, nil
}

// errNoHandshake tells a server without TLS from one that closes the connection after the handshake, as a
// listener with SASL does when a client does not log in.
var errNoHandshake = errors.New("no TLS handshake")

func closedByServer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
}

// encrypts reports whether the connections use TLS.
func (t *target) encrypts() bool { return t.TLS || t.listener != nil && t.listener.Encrypted() }

// encryption returns a function that builds the TLS configuration for a host, or nil for plain TCP. A
// listener from the node's own configuration is verified with the certificate files named there.
func (t *target) encryption() (func(host string) *tls.Config, error) {
	if t.Key != "" && t.Cert == "" {
		return nil, ops.Misuse("--cert-key is the key of a certificate: name that with --cert")
	}
	if !t.encrypts() {
		return nil, nil
	}
	settings := tlspolicy.New()
	if t.file.TLS != nil {
		if settings = t.file.TLS.Clone(); settings.InsecureSkipVerify {
			tlspolicy.AcceptAnyHost(settings) // The check has to see the CAs of --ca.
		}
	}
	if t.CA != "" {
		roots, err := pemfile.Pool(t.CA)
		if err != nil {
			return nil, ops.Misuse("--ca: %v", err)
		}
		settings.RootCAs = roots
	}
	if t.Cert != "" {
		pair, err := pemfile.LoadKeyPair(t.Cert, t.Key)
		if err != nil {
			return nil, ops.Misuse("--cert: %v", err)
		}
		settings.Certificates = []tls.Certificate{pair}
	}
	return func(host string) *tls.Config {
		if t.listener != nil && t.listener.Encrypted() && settings.RootCAs == nil {
			own := t.listenerTLS(host, settings.Certificates)
			own.MinVersion = settings.MinVersion
			return own
		}
		one := settings.Clone()
		one.ServerName = host
		return one
	}, nil
}

// listenerTLS verifies a host by the node's configuration. The certificates, if any, are presented in place
// of the node's own.
func (t *target) listenerTLS(host string, certificates []tls.Certificate) *tls.Config {
	settings := tlsfiles.Listener(t.listener).Client(t.settings, host)
	if len(certificates) > 0 {
		settings.Certificates, settings.GetClientCertificate = certificates, nil
	}
	return settings
}

// explainConnectError adds advice to a connection, TLS or SASL error.
func (t *target) explainConnectError(err error) error {
	servers := strings.Join(t.Server, ", ")
	var unknown x509.UnknownAuthorityError
	var connecting *net.OpError
	switch {
	case errors.Is(err, kerberosclient.ErrNoTicket):
		return err
	case errors.Is(err, kerr.SaslAuthenticationFailed) && t.usesKerberos():
		return fmt.Errorf("%s does not accept the Kerberos ticket; its log says why: %w", servers, err)
	case errors.Is(err, syscall.ECONNREFUSED) && len(t.Server) > 1: // The error is that of the last one alone.
		return fmt.Errorf("none of %s answers: are the nodes running? --server says where to ask", servers)
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("nothing listens at %s: is the node running? --server says where to ask", servers)
	case errors.Is(err, kerr.SaslAuthenticationFailed) && t.User == "":
		return fmt.Errorf("%s does not accept the token: %w", servers, err)
	case errors.Is(err, kerr.SaslAuthenticationFailed) && inQuotes(t.Password):
		return fmt.Errorf("%s does not let %q in: %w; the quotes around the password were taken for a part of it",
			servers, t.User, err)
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		return fmt.Errorf("%s does not let %q in: %w", servers, t.User, err)
	case errors.Is(err, kerr.IllegalSaslState):
		return fmt.Errorf("%s has no logins: ask without a user, or at another port (%w)", servers, err)
	case errors.Is(err, kerr.UnsupportedSaslMechanism) && t.Mechanism == "" && !t.usesKerberos():
		return fmt.Errorf("%s takes no password by SCRAM: name another way to log in with --mechanism; without "+
			"TLS, PLAIN and OAUTHBEARER show the password to whoever listens on the way (%w)", servers, err)
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return fmt.Errorf("%s does not take this way to log in (%s): %w", servers,
			cmp.Or(t.Mechanism, config.GSSAPI), err)
	case errors.As(err, new(x509.HostnameError)):
		return fmt.Errorf("%s shows a certificate for another host: give one of its names with --server (%w)",
			servers, err)
	case errors.As(err, &unknown):
		return fmt.Errorf("%s shows a certificate of an authority that this machine does not know: "+
			"name its file with --ca (%w)", servers, err)
	case errors.Is(err, errNoHandshake):
		return fmt.Errorf("%s does not speak TLS, it seems: leave out --tls, --ca and --cert (%w)", servers, err)
	case t.encrypts() && closedByServer(err) && t.User == "":
		return fmt.Errorf("%s closed the connection after the TLS handshake: it may want a login (--user) or a "+
			"certificate (--cert)", servers)
	case t.encrypts() && closedByServer(err):
		return fmt.Errorf("%s closed the connection after the TLS handshake: its log may say why", servers)
	case errors.Is(err, io.EOF) && t.User == "":
		return fmt.Errorf("%s closed the connection at once: it may want TLS (--tls) or a login (--user)", servers)
	case errors.Is(err, io.EOF):
		return fmt.Errorf("%s closed the connection at once: it may want TLS (--tls)", servers)
	case errors.As(err, &connecting) && connecting.Op == "dial" && !errors.Is(err, context.Canceled):
		// Not wrapped: Explain would take it for an address that the cluster has given.
		return fmt.Errorf("%s cannot be reached: %v; --server says where to ask", servers, err)
	}
	return fmt.Errorf("%s does not answer: %w", servers, err)
}

// inQuotes reports whether a password may have been meant without its first and last character: docker
// --env-file passes on the quotes that a shell takes away.
func inQuotes(password string) bool {
	last := len(password) - 1
	return last > 0 && password[0] == password[last] && strings.ContainsRune(`"'`, rune(password[0]))
}

var mechanisms = []string{
	config.ScramSHA512, config.ScramSHA256, config.Plain, config.OAuthBearer, config.GSSAPI,
}
