package login

import (
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/serveronly"
)

// Kerberos holds the keytab and the replay cache of a node. It is safe for concurrent use.
type Kerberos interface {
	// Begin starts the exchange with one client. It may read the keytab.
	Begin() KerberosExchange
	// Reload reads the keytab at once, and returns what Refused does.
	Reload() error
	// Refused returns why a changed keytab is not in use, or nil. It never waits.
	Refused() error
	// Close stops following the keytab.
	Close()
}

// KerberosExchange is the server side of SASL/GSSAPI (RFC 4752) for one client.
type KerberosExchange interface {
	// Step takes a message of the client and returns the reply. It only computes. An error ends the exchange,
	// and is for the log.
	Step(message []byte) (reply []byte, done bool, err error)
	// User returns the name of the client, which is empty until its ticket has been read.
	User() string
	// Validity is that of Exchange. It may be called once Step is done.
	Validity() (expires time.Time, revoked error)
}

// ErrTryAgain is wrapped by an error of KerberosExchange.Step after which the client should try again.
var ErrTryAgain = errors.New("the client has to try again")

// KerberosOpener reads the keytab. taken returns an error for the name of a user who logs in otherwise.
type KerberosOpener func(k config.Kerberos, taken func(string) error, log zerolog.Logger) (Kerberos, error)

// KerberosSlot is filled by cmd/extensions/kerberos.
var KerberosSlot serveronly.Slot[KerberosOpener]

// OpenKerberos returns nil if there is no kerberos.keytab. Its errors begin with the key of a setting.
func OpenKerberos(c *config.Config, taken func(user string) error, log zerolog.Logger) (Kerberos, error) {
	if c.Kerberos.Keytab == "" {
		return nil, nil
	}
	open, err := KerberosSlot.Get("kerberos.keytab")
	if err != nil {
		return nil, err
	}
	return open(c.Kerberos, taken, log)
}

// gssapiSteps implements SASL/GSSAPI, which takes two client messages, or three with mutual authentication.
type gssapiSteps struct{ exchange KerberosExchange }

func (g *gssapiSteps) step(ctx context.Context, x *Exchange, message []byte) ([]byte, *Identity, error) {
	if g.exchange == nil { // A keytab on a hanging file system must not hold a turn in the Queue.
		g.exchange = x.authenticator.options.Kerberos.Begin()
	}
	var (
		reply []byte
		done  bool
		err   error
	)
	if late := x.inTurn(ctx, func(func()) { reply, done, err = g.exchange.Step(message) }); late != nil {
		return nil, nil, late
	}
	x.user = g.exchange.User()
	if errors.Is(err, ErrTryAgain) {
		return nil, nil, busy(err.Error())
	}
	if err != nil || !done {
		return reply, nil, err
	}
	until, err := g.exchange.Validity()
	if err != nil {
		return nil, nil, err
	}
	x.validity = g.exchange.Validity
	return reply, &Identity{Principal: principal(x.user), Until: until}, nil
}
