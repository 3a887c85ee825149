package login

import (
	"context"
	"crypto/subtle"
	"errors"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// plainSteps is the one message of PLAIN (RFC 4616). The password is checked against what is stored for
// SCRAM, since nothing else is: against SCRAM-SHA-256 if the user has that, which costs least, else
// SCRAM-SHA-512. A wrong password costs the work of both, whoever it is for.
type plainSteps struct{}

func (plainSteps) step(ctx context.Context, x *Exchange, message []byte) ([]byte, *Identity, error) {
	acts, user, password, err := parsePlain(message)
	x.user = user
	if err != nil {
		return nil, nil, err
	}
	if acts != "" && acts != user {
		return nil, nil, actsForOther(user, acts)
	}
	credential, mechanism, found := x.book.findAny(user)
	same, err := x.matches(ctx, password, credential, mechanism)
	switch {
	case err != nil:
		return nil, nil, err
	case !found:
		return nil, nil, wrongPlain("there is no user " + quoted(user))
	case !same:
		return nil, nil, wrongPlain("wrong password of " + quoted(user))
	}
	x.validity = x.book.passwordValidity(user, mechanism, credential)
	return []byte{}, &Identity{Principal: principal(user)}, nil
}

// findAny returns the credential to check a password against, a made-up one if there is no such user.
func (b *Book) findAny(user string) (users.Credential, users.Mechanism, bool) {
	stranger := b.strangers.credential(user, users.SHA256) // for everybody: it takes a moment
	for _, mechanism := range []users.Mechanism{users.SHA256, users.SHA512} {
		if credential, ok := b.options.Find(user, mechanism); ok {
			return credential, mechanism, true
		}
	}
	return stranger, users.SHA256, false
}

// matches returns whether a credential was made of a password.
func (x *Exchange) matches(
	ctx context.Context, password string, c users.Credential, m users.Mechanism,
) (same bool, err error) {
	if x.book.remembered.has(password, c) {
		return true, nil
	}
	err = x.inTurn(ctx, func(rest func()) {
		if x.book.remembered.has(password, c) { // by another client with the same password
			same = true
			return
		}
		derived := storedKey(password, c.Salt, c.Iterations, m, rest)
		same = subtle.ConstantTimeCompare(derived, c.StoredKey) == 1
		if !same {
			storedKey(password, c.Salt, Iterations, otherThan(m), rest) // else the time would tell who has which
		}
	})
	if same {
		x.book.remembered.add(password, c)
	}
	return same, err
}

func otherThan(m users.Mechanism) users.Mechanism {
	if m == users.SHA256 {
		return users.SHA512
	}
	return users.SHA256
}

// parsePlain takes the message apart: [authzid] NUL authcid NUL passwd.
func parsePlain(message []byte) (acts, user, password string, err error) {
	if len(message) > longestMessage {
		return "", "", "", errors.New("a PLAIN message that is too long")
	}
	parts := strings.Split(string(message), "\x00")
	switch {
	case len(parts) != 3:
		return "", "", "", &Error{
			Answer: "Invalid SASL/PLAIN response: expected 3 tokens",
			Cause:  "a PLAIN message that does not have three parts",
		}
	case parts[1] == "":
		return "", "", "", &Error{
			Answer: "Authentication failed: username not specified",
			Cause:  "a PLAIN message without a user",
		}
	case parts[2] == "":
		return "", parts[1], "", &Error{
			Answer: "Authentication failed: password not specified",
			Cause:  "a PLAIN message without a password from " + quoted(parts[1]),
		}
	}
	return parts[0], parts[1], parts[2], nil
}

func wrongPlain(cause string) error {
	return &Error{Answer: "Authentication failed: Invalid username or password", Cause: cause}
}
