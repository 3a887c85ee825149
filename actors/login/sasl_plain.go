package login

import (
	"context"
	"crypto/subtle"
	"errors"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// plainSteps implements SASL/PLAIN (RFC 4616), which takes one client message. The cluster stores no
// plaintext passwords, so the password is checked against the user's SCRAM credential: the cheaper
// SCRAM-SHA-256 if it exists, and otherwise SCRAM-SHA-512. A wrong password always costs the work of both.
// If no credential matches, the LDAP directory decides, provided that there is one.
type plainSteps struct{}

func (plainSteps) step(ctx context.Context, x *Exchange, message []byte) ([]byte, *Identity, error) {
	authzID, user, password, err := parsePlain(message)
	x.user = user
	if err != nil {
		return nil, nil, err
	}
	if authzID != "" && authzID != user {
		return nil, nil, errAuthzID(user, authzID)
	}
	credential, mechanism, found := x.authenticator.findAny(user)
	directory, same := x.authenticator.options.Directory, false
	if found || !directory.answersAtOnce(user, password) {
		same, err = x.matches(ctx, password, credential, mechanism)
	}
	switch {
	case err != nil:
		return nil, nil, err
	case directory != nil && (!found || !same):
		var who *Identity
		who, x.validity, err = directory.logIn(ctx, user, password)
		return []byte{}, who, err
	case !found:
		return nil, nil, wrongPlain("there is no user " + quoted(user))
	case !same:
		return nil, nil, wrongPlain("wrong password of " + quoted(user))
	}
	x.validity = x.authenticator.passwordValidity(user, mechanism, credential)
	return []byte{}, &Identity{Principal: principal(user)}, nil
}

// findAny returns the credential to check a password against, or a decoy if the user does not exist.
func (a *Authenticator) findAny(user string) (users.Credential, users.Mechanism, bool) {
	decoy := a.decoys.credential(user, users.SHA256) // always, so that timing reveals nothing
	for _, mechanism := range []users.Mechanism{users.SHA256, users.SHA512} {
		if credential, ok := a.options.Find(user, mechanism); ok {
			return credential, mechanism, true
		}
	}
	return decoy, users.SHA256, false
}

// matches reports whether credential c was derived from password.
func (x *Exchange) matches(
	ctx context.Context, password string, c users.Credential, m users.Mechanism,
) (same bool, err error) {
	if x.authenticator.credentialCache.has(password, c) {
		return true, nil
	}
	err = x.inTurn(ctx, func(yield func()) {
		if x.authenticator.credentialCache.has(password, c) { // another client has added it meanwhile
			same = true
			return
		}
		derived := storedKey(password, c.Salt, c.Iterations, m, yield)
		same = subtle.ConstantTimeCompare(derived, c.StoredKey) == 1
		if !same {
			// Otherwise the timing would reveal which mechanism the user has.
			storedKey(password, c.Salt, Iterations, otherThan(m), yield)
		}
	})
	if same {
		x.authenticator.credentialCache.add(password, c)
	}
	return same, err
}

func otherThan(m users.Mechanism) users.Mechanism {
	if m == users.SHA256 {
		return users.SHA512
	}
	return users.SHA256
}

// parsePlain parses the message: [authzid] NUL authcid NUL passwd.
func parsePlain(message []byte) (authzID, user, password string, err error) {
	if len(message) > maxMessageBytes {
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
