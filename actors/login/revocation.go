package login

import (
	"bytes"
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// Validity looks up whether the credential with which a client has authenticated is still valid. It returns
// when the credential expires, which is zero for a password, or an error that says why it was revoked. It
// never waits, and any goroutine may call it.
type Validity func() (expires time.Time, revoked error)

// The reasons for which a credential is revoked.
var (
	errPasswordRemoved = errors.New("the user's password was deleted")
	errPasswordChanged = errors.New("the user's password was changed")
	errTokenExpired    = errors.New("the delegation token has expired")
)

// Validity returns how to check the client's credential again. It is valid once Step has returned an
// identity.
func (x *Exchange) Validity() Validity { return x.validity }

// passwordValidity compares with the credential that the exchange has used. It therefore notices a password
// that was changed in the middle of the exchange, too.
func (a *Authenticator) passwordValidity(user string, m users.Mechanism, used users.Credential) Validity {
	return func() (time.Time, error) {
		current, found := a.options.Find(user, m)
		switch {
		case !found:
			return time.Time{}, errPasswordRemoved
		case !bytes.Equal(current.StoredKey, used.StoredKey):
			return time.Time{}, errPasswordChanged
		}
		return time.Time{}, nil
	}
}

// tokenValidity follows a delegation token, whose owner can move its expiry in both directions (KIP-48).
func (a *Authenticator) tokenValidity(id string, m users.Mechanism) Validity {
	return func() (time.Time, error) {
		token, valid := a.options.Token(id, m)
		if !valid {
			return time.Time{}, errTokenExpired
		}
		return token.Until, nil
	}
}
