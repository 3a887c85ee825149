package kerberosclient

import (
	"errors"

	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/chronik-go/chronik/internal/serveronly"
)

// Options say who logs in. A Keytab takes precedence over a Cache. The zero value takes the tickets of kinit.
type Options struct {
	Principal string // NAME or NAME@REALM; empty: that of the cache, or the only one in the keytab
	Keytab    string
	Cache     string // as in KRB5CCNAME; empty: /tmp/krb5cc_UID
	Config    string // as in KRB5_CONFIG; empty: /etc/krb5.conf
	Service   string // the first component of the brokers' principals; empty: kafka

	// Aliases has the HOST:PORT by which the KDC knows a broker, for each address that differs from it.
	Aliases map[string]string
}

// ErrNoTicket is wrapped by the error of a login that fails before the broker is asked.
var ErrNoTicket = errors.New("no Kerberos ticket")

// Slot holds the function behind Mechanism.
var Slot serveronly.Slot[func(Options) (sasl.Mechanism, error)]

// Mechanism checks the files of the options and returns SASL/GSSAPI, which reads them again for each login.
// If the program has no Kerberos, the error names the setting.
func Mechanism(setting string, options Options) (sasl.Mechanism, error) {
	open, err := Slot.Get(setting)
	if err != nil {
		return nil, err
	}
	return open(options)
}
