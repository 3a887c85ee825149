package site

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/connection"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/kerberosclient"
	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

// clientID names the mirrors in the quotas and logs of a source.
const clientID = request.MirrorClientID

// Connections are those of one actor to a source. The actor closes them.
type Connections interface {
	kafkaclient.Transport
	Close()
}

// Connector returns connections that open when they are first used. The simulation has its own.
type Connector interface {
	ConnectToSource(image.Mirror) Connections
}

// Dialer is the Connector of a node.
type Dialer struct {
	CredentialsFile string
	// Dial opens a connection, below TLS. If it is nil, TCP is used.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// ConnectToSource implements Connector.
func (d Dialer) ConnectToSource(mirror image.Mirror) Connections {
	if d.Dial == nil {
		d.Dial = new(net.Dialer).DialContext
	}
	return connection.NewPool(func(context.Context) (connection.Endpoint, error) {
		endpoint := connection.Endpoint{Seeds: mirror.Seeds, Dial: d.Dial, ClientID: clientID}
		if mirror.Credentials == "" {
			return endpoint, nil
		}
		found, err := loadCredential(d.CredentialsFile, mirror.Credentials)
		if err != nil {
			return endpoint, err
		}
		if endpoint.SASL, err = found.mechanism(); err != nil {
			return endpoint, err
		}
		// The source names its brokers itself, so each address is checked, and not only the seeds.
		endpoint.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			if err := found.admits(address); err != nil {
				return nil, err
			}
			socket, err := d.Dial(ctx, network, address)
			if err != nil || !found.TLS {
				return socket, err
			}
			return found.encrypt(ctx, socket, address)
		}
		return endpoint, nil
	})
}

// encrypt returns the TLS connection over a socket, or closes the socket.
func (c *credential) encrypt(ctx context.Context, socket net.Conn, address string) (net.Conn, error) {
	settings, err := c.tlsSettings(address)
	if err == nil {
		secure := tls.Client(socket, settings)
		if err = secure.HandshakeContext(ctx); err == nil {
			return secure, nil
		}
	}
	_ = socket.Close() // The first error has the cause.
	return nil, fmt.Errorf("TLS: %w", err)
}

func (c *credential) tlsSettings(address string) (settings *tls.Config, err error) {
	settings = tlspolicy.New()
	settings.ServerName, _, _ = net.SplitHostPort(address) // admits has checked the address.
	if c.CA != "" {
		if settings.RootCAs, err = pemfile.Pool(c.CA); err != nil {
			return nil, err
		}
	}
	if c.Cert != "" {
		pair, err := pemfile.LoadKeyPair(c.Cert, cmp.Or(c.Key, c.Cert))
		if err != nil {
			return nil, err
		}
		settings.Certificates = []tls.Certificate{pair}
	}
	return settings, tlspolicy.SetEndpointIdentification(settings, *c.Identification)
}

// mechanism returns nil if the credential has no SASL login.
func (c *credential) mechanism() (sasl.Mechanism, error) {
	switch c.Mechanism {
	case plainMechanism:
		return plain.Auth{User: c.User, Pass: c.Password}.AsMechanism(), nil
	case scram256:
		return scram.Auth{User: c.User, Pass: c.Password}.AsSha256Mechanism(), nil
	case scram512:
		return scram.Auth{User: c.User, Pass: c.Password}.AsSha512Mechanism(), nil
	case bearerMechanism:
		return oauth.Oauth(c.token), nil
	case gssapiMechanism:
		return kerberosclient.Mechanism("the mechanism GSSAPI in mirror.credentials_file", kerberosclient.Options{
			Principal: c.User, Keytab: c.Keytab, Cache: c.TicketCache, Service: c.ServiceName,
			Config: cmp.Or(c.Krb5Conf, os.Getenv("KRB5_CONFIG")),
		})
	}
	return nil, nil
}

func (c *credential) token(ctx context.Context) (oauth.Auth, error) {
	provider := clientcredentials.Config{
		ClientID: c.User, ClientSecret: c.Password, TokenURL: c.TokenURL, Scopes: c.Scopes,
	}
	token, err := provider.Token(ctx)
	if refused, is := errors.AsType[*oauth2.RetrieveError](err); is { // Its body may repeat the request.
		return oauth.Auth{}, fmt.Errorf("token_url answers %s", refused.Response.Status)
	}
	if err != nil {
		return oauth.Auth{}, errors.New("token_url cannot be reached, or gives no token")
	}
	return oauth.Auth{Token: token.AccessToken}, nil
}
