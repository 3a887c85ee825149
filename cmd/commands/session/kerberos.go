package session

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/kerberosclient"
)

// noKerberosOverHTTP is the advice where the admin API or the schema registry wants a login.
const noKerberosOverHTTP = "HTTP listeners take no Kerberos tickets: log in with --user NAME and another " +
	"--mechanism, with --cert, or with $CHRONIK_ADMIN_API_KEY at the admin API"

// kerberos returns GSSAPI with the keytab or cache of a properties file, or else with those of the variables
// that MIT Kerberos reads.
func (s *Session) kerberos() ([]sasl.Mechanism, error) {
	t, options := s.target, s.target.file.Kerberos
	options.Principal, options.Config = t.User, config.Variable(s.Environ, "KRB5_CONFIG")
	if t.file.Mechanism != config.GSSAPI {
		options.Keytab = config.Variable(s.Environ, "KRB5_CLIENT_KTNAME")
	}
	options.Cache = cmp.Or(options.Cache, config.Variable(s.Environ, "KRB5CCNAME"))
	if t.listener != nil { // The session dials the address that the listener is bound to.
		options.Aliases = map[string]string{t.Server[0]: t.listener.Advertise}
		options.Service = cmp.Or(options.Service, t.settings.Kerberos.ServiceName)
	}
	mechanism, err := kerberosclient.Mechanism("the mechanism GSSAPI", options)
	if err != nil {
		return nil, ops.Misuse("%v", err)
	}
	return []sasl.Mechanism{mechanism}, nil
}

// suits reports whether a listener has the kind of login that the target has.
func (t *target) suits(listener *config.Listener) bool {
	switch {
	case t.usesKerberos():
		return slices.Contains(listener.SASL, config.GSSAPI)
	case t.User == "" && t.Mechanism == "":
		return len(listener.SASL) == 0
	}
	return slices.ContainsFunc(listener.SASL, func(mechanism string) bool { return mechanism != config.GSSAPI })
}

// usesKerberos also holds for a file that names only the Kerberos service, since GSSAPI is the default
// mechanism of Kafka's clients.
func (t *target) usesKerberos() bool {
	return t.wantedMechanism() == config.GSSAPI || t.Mechanism+t.User == "" && t.file.Kerberos.Service != ""
}
