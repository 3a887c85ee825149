package site

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/chronik-go/chronik/internal/textfile"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

// credential is a table of the file mirror.credentials_file. No error quotes its secrets.
type credential struct {
	name string

	Hosts []string `toml:"hosts"`

	TLS  bool   `toml:"tls"`
	CA   string `toml:"ca"`
	Cert string `toml:"cert"`
	Key  string `toml:"key"`
	// Identification has the name of Kafka's setting. TOML takes that for nested tables unless it is quoted.
	Identification *string `toml:"ssl.endpoint.identification.algorithm"`
	SSL            struct {
		Endpoint struct{ Identification struct{ Algorithm *string } }
	}

	Mechanism    string `toml:"mechanism"`
	User         string `toml:"user"`
	Password     string `toml:"password"`
	PasswordFile string `toml:"password_file"`

	// With OAUTHBEARER, User and Password are the client's id and secret at TokenURL.
	TokenURL string   `toml:"token_url"`
	Scopes   []string `toml:"scopes"`

	// With GSSAPI, User is the principal.
	Keytab      string `toml:"keytab"`
	TicketCache string `toml:"ticket_cache"`
	Krb5Conf    string `toml:"krb5_conf"`
	ServiceName string `toml:"service_name"`
}

// The SASL mechanisms of a credential.
const (
	plainMechanism  = "PLAIN"
	scram256        = "SCRAM-SHA-256"
	scram512        = "SCRAM-SHA-512"
	bearerMechanism = "OAUTHBEARER"
	gssapiMechanism = "GSSAPI"
)

// loadCredential reads one table of a file. Each connection does so, and thus gets the current content.
func loadCredential(file, name string) (*credential, error) {
	if file == "" {
		return nil, fmt.Errorf("the credentials %q need the setting mirror.credentials_file", name)
	}
	text, err := os.ReadFile(file)
	if err == nil {
		text, err = textfile.DecodeUTF8(text)
	}
	if err != nil {
		return nil, fmt.Errorf("mirror.credentials_file: %w", err)
	}
	var all map[string]*credential
	decoder := toml.NewDecoder(bytes.NewReader(text)).DisallowUnknownFields()
	if err := decoder.Decode(&all); err != nil {
		return nil, fmt.Errorf("%s: %s", file, describeTOMLError(err))
	}
	for key, found := range all {
		if _, exact := all[name]; key == name || !exact && strings.EqualFold(key, name) {
			found.name = name
			if err := found.complete(filepath.Dir(file)); err != nil {
				return nil, fmt.Errorf("%s, [%s]: %w", file, name, err)
			}
			return found, nil
		}
	}
	return nil, fmt.Errorf("%s has no table [%s]", file, name)
}

// describeTOMLError gives only the line, since the library's message may quote a password.
func describeTOMLError(err error) string {
	if unknown, is := errors.AsType[*toml.StrictMissingError](err); is && len(unknown.Errors) > 0 {
		line, _ := unknown.Errors[0].Position()
		return fmt.Sprintf("line %d has an unknown key", line)
	}
	if malformed, is := errors.AsType[*toml.DecodeError](err); is {
		line, _ := malformed.Position()
		return fmt.Sprintf("line %d is malformed, or has a value of the wrong type", line)
	}
	return "a table or a key is there twice, or a key is outside any table"
}

// complete checks the table and reads its password file. Relative paths begin at folder.
func (c *credential) complete(folder string) error {
	files := []*string{&c.CA, &c.Cert, &c.Key, &c.PasswordFile, &c.Keytab, &c.TicketCache, &c.Krb5Conf}
	for _, file := range files {
		if *file = strings.TrimSpace(*file); *file != "" && !filepath.IsAbs(*file) {
			*file = filepath.Join(folder, *file)
		}
	}
	c.TLS, c.User = c.TLS || c.CA != "" || c.Cert != "", strings.TrimSpace(c.User)
	c.Identification = cmp.Or(c.Identification, c.SSL.Endpoint.Identification.Algorithm, new("https"))
	if err := tlspolicy.SetEndpointIdentification(tlspolicy.New(), *c.Identification); err != nil {
		return fmt.Errorf("ssl.endpoint.identification.algorithm %w", err)
	}
	c.Mechanism = strings.ToUpper(strings.TrimSpace(c.Mechanism))
	if c.PasswordFile != "" {
		text, err := os.ReadFile(c.PasswordFile)
		if err == nil {
			text, err = textfile.Decode(text)
		}
		if err != nil {
			return fmt.Errorf("password_file: %w", err)
		}
		line, _, _ := bytes.Cut(text, []byte("\n"))
		c.Password = string(bytes.TrimSuffix(line, []byte("\r")))
	}
	mechanisms := []string{plainMechanism, scram256, scram512, bearerMechanism, gssapiMechanism}
	logsIn := c.Mechanism != "" || c.User != "" || c.Password != ""
	switch {
	case len(c.Hosts) == 0:
		return errors.New("hosts is missing; it names the brokers to which the credentials may be sent")
	case c.Key != "" && c.Cert == "":
		return errors.New("key has no use without cert")
	case logsIn && !slices.Contains(mechanisms, c.Mechanism):
		return fmt.Errorf("mechanism must be one of %s", strings.Join(mechanisms, ", "))
	case c.Mechanism == gssapiMechanism && ((c.Keytab == "") == (c.TicketCache == "") || c.Password != ""):
		return errors.New("the mechanism GSSAPI needs either keytab or ticket_cache, and takes no password")
	case c.Mechanism != gssapiMechanism && c.Keytab+c.TicketCache+c.Krb5Conf+c.ServiceName != "":
		return errors.New("keytab, ticket_cache, krb5_conf and service_name are for the mechanism GSSAPI")
	case logsIn && c.Mechanism != gssapiMechanism && (c.User == "" || c.Password == ""):
		return errors.New("a mechanism needs user, and password or password_file")
	case (c.Mechanism == bearerMechanism) != (c.TokenURL != ""):
		return errors.New("token_url and the mechanism OAUTHBEARER go together")
	}
	for i, pattern := range c.Hosts {
		c.Hosts[i] = strings.ToLower(strings.TrimSpace(pattern))
		// Such a pattern would also match names that anybody can register.
		first, _, _ := strings.Cut(c.Hosts[i], ".")
		if _, err := strconv.Atoi(first); err == nil && strings.ContainsAny(pattern, "*?") {
			return fmt.Errorf("hosts has %q; give a range of addresses as 10.0.0.0/24", pattern)
		}
	}
	return nil
}

// admits returns an error unless the credential is bound to the broker at HOST:PORT.
func (c *credential) admits(address string) error {
	host, port, err := net.SplitHostPort(strings.ToLower(address))
	if err == nil && slices.ContainsFunc(c.Hosts, func(p string) bool { return matchesHost(p, host, port) }) {
		return nil
	}
	return fmt.Errorf("the credentials %q are not for %s; see hosts in mirror.credentials_file", c.name, address)
}

// matchesHost compares a host with a name, an address or a range, each with an optional port. In a name, *
// stands for a part of one label.
func matchesHost(pattern, host, port string) bool {
	if patternHost, patternPort, err := net.SplitHostPort(pattern); err == nil {
		if pattern = patternHost; patternPort != port {
			return false
		}
	}
	if within, err := netip.ParsePrefix(pattern); err == nil {
		address, err := netip.ParseAddr(host)
		return err == nil && within.Contains(address)
	}
	return slices.EqualFunc(strings.Split(pattern, "."), strings.Split(host, "."), func(p, label string) bool {
		matched, _ := path.Match(p, label) // A malformed pattern matches nothing.
		return matched
	})
}
