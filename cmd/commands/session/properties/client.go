package properties

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/oauth2/clientcredentials"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/kerberosclient"
	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/spelling"
)

// Client is how a client's properties say to connect.
type Client struct {
	Servers []string
	ID      string
	TLS     *tls.Config // It is nil without TLS, and has no server name.

	SASL                      bool
	Mechanism, User, Password string
	DelegationToken           bool                      // User and Password are a token's id and HMAC.
	OAuth                     *clientcredentials.Config // It is nil unless a provider issues the tokens.
	Kerberos                  kerberosclient.Options    // User is its principal.

	Ignored []string // These properties have no effect, and none on security.
}

// loginTuning matches the SASL properties that only say when and how a client renews its login.
var loginTuning = lazy.Regexp(`^sasl\.(kerberos|login\.(refresh|retry|connect|read))\.`)

var serverProperties = []string{"bootstrap.servers", "metadata.broker.list"}

// Servers returns the bootstrap servers of a client.
func (f *File) Servers() []string { return f.List(serverProperties...) }

// Client interprets the file. It refuses each security property that it cannot honour.
func (f *File) Client() (c Client, err error) {
	if f.Get("config.providers") != "" {
		return c, errors.New("config.providers is not supported; write the values into the file")
	}
	c.Servers, c.ID = f.Servers(), f.Get("client.id")
	security := strings.ToUpper(f.Get("security.protocol"))
	if !slices.Contains([]string{"", "PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, security) {
		return c, errors.New("security.protocol is none of PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL")
	}
	if c.SASL = strings.HasPrefix(security, "SASL"); c.SASL {
		err = f.readLogin(&c)
	}
	if err == nil && strings.HasSuffix(security, "SSL") {
		c.TLS, err = f.tlsConfig()
	}
	if err != nil {
		return c, err
	}
	c.Ignored = f.Unused()
	for _, name := range c.Ignored {
		switch area, _, _ := strings.Cut(strings.TrimPrefix(name, "enable."), "."); {
		case f.values[name] == "" || loginTuning().MatchString(name):
		case security == "" && (area == "ssl" || area == "sasl"):
			return c, fmt.Errorf("%s has no effect without security.protocol; set that too", name)
		case area == "security", area == "ssl" && c.TLS != nil, area == "sasl" && c.SASL:
			return c, fmt.Errorf("%s is not supported; remove it to connect without it", name)
		}
	}
	return c, f.checkMissingServers()
}

// checkMissingServers refuses a file that seems meant to name a cluster but does not, since the command would
// go to the default cluster with the file's login.
func (f *File) checkMissingServers() error {
	switch name, _ := f.Lookup(serverProperties...); {
	case len(f.Servers()) > 0:
		return nil
	case name != "":
		return fmt.Errorf("%s is empty; name a server or remove the line", name)
	}
	for _, name := range slices.Sorted(maps.Keys(f.values)) {
		if meant, near := spelling.Nearest(name, serverProperties); near {
			return fmt.Errorf("%s is not known; did you mean %s?", name, meant)
		}
		if len(f.used) == 0 && !plausibleName().MatchString(name) {
			return errors.New("is not the properties file of a Kafka client")
		}
	}
	return nil
}

func (f *File) readLogin(c *Client) error {
	name, mechanism := f.Lookup("sasl.mechanism", "sasl.mechanisms")
	c.Mechanism = strings.ToUpper(mechanism)
	supported := []string{
		config.Plain, config.ScramSHA256, config.ScramSHA512, config.OAuthBearer, config.GSSAPI,
	}
	if mechanism != "" && !slices.Contains(supported, c.Mechanism) {
		return fmt.Errorf("%s %.30q is not supported; use one of %s", name, mechanism,
			strings.Join(supported, ", "))
	}
	class, options, err := parseJAAS(f.Get("sasl.jaas.config"))
	if err != nil {
		return fmt.Errorf("sasl.jaas.config %w", err)
	}
	c.Kerberos.Service = f.Get("sasl.kerberos.service.name")
	hasKeytab := class+f.values["sasl.username"] == "" && f.values["sasl.kerberos.keytab"] != ""
	if mechanism == "" && (class == KerberosModule || hasKeytab) {
		c.Mechanism = config.GSSAPI
	}
	switch {
	case c.Mechanism == config.GSSAPI:
		if err := f.readKerberos(c, class, options); err != nil {
			return err
		}
	case class == KerberosModule:
		return fmt.Errorf("sasl.jaas.config has %s, which needs the sasl.mechanism GSSAPI", class)
	case c.Mechanism == config.OAuthBearer:
		err = f.readOAuth(c, options)
	default:
		c.User = cmp.Or(options.Get("username"), f.Get("sasl.username"))
		c.Password = cmp.Or(options.Get("password"), f.Get("sasl.password"))
		c.DelegationToken = strings.EqualFold(options.Get("tokenauth"), "true")
	}
	for _, option := range slices.Sorted(maps.Keys(options.values)) {
		if !options.used[option] && option != "servicename" { // The service name is for Kerberos alone.
			return fmt.Errorf("the option %s of sasl.jaas.config is not supported with this sasl.mechanism", option)
		}
	}
	return err
}

// readOAuth reads the client credentials grant of KIP-768.
func (f *File) readOAuth(c *Client, options *File) error {
	const prefix = "sasl.oauthbearer."
	handler := f.Get("sasl.login.callback.handler.class")
	if handler != "" && !strings.HasSuffix(handler, ".OAuthBearerLoginCallbackHandler") {
		return errors.New("sasl.login.callback.handler.class is not supported, except for Kafka's own handler")
	}
	endpoint := f.Get(prefix + "token.endpoint.url")
	if oidc := strings.EqualFold(f.Get(prefix+"method"), "oidc"); endpoint == "" && !oidc && handler == "" {
		return nil
	}
	if !strings.HasPrefix(endpoint, "http") {
		return errors.New(prefix + "token.endpoint.url has to be the HTTP or HTTPS address of the provider")
	}
	credential := func(name string) string {
		return cmp.Or(f.Get(prefix+"client.credentials.client."+name, prefix+"client."+name),
			options.Get("client"+name))
	}
	c.OAuth = &clientcredentials.Config{
		TokenURL: endpoint, ClientID: credential("id"), ClientSecret: credential("secret"),
		Scopes: strings.Fields(cmp.Or(f.Get(prefix+"scope"), options.Get("scope"))),
	}
	return nil
}
