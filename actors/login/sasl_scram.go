package login

import (
	"context"
	"errors"
	"strings"

	"github.com/xdg-go/scram"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// maxMessageBytes bounds the messages of PLAIN and SCRAM, in bytes. Names and passwords are far shorter.
const maxMessageBytes = 16 << 10

// scramSteps implements SASL/SCRAM (RFC 5802, RFC 7677, KIP-84), which takes two client messages. The SCRAM
// library handles the first, and scramChallenge verifies the proof in the second. A client with a delegation
// token (KIP-48) sends the extension tokenauth=true in its first message.
type scramSteps struct {
	mechanism    users.Mechanism
	conversation *scram.ServerConversation
	challenge    scramChallenge
	who          Identity
	missing      bool // the user or token does not exist, and the credential is a decoy
}

func (s *scramSteps) step(_ context.Context, x *Exchange, message []byte) ([]byte, *Identity, error) {
	if len(message) > maxMessageBytes {
		return nil, nil, errors.New("a SCRAM message that is too long")
	}
	if s.conversation == nil {
		reply, err := s.first(x, string(message))
		return reply, nil, err
	}
	reply, err := s.challenge.verify(string(message))
	if err != nil || s.missing {
		return nil, nil, s.failure(err)
	}
	return reply, &s.who, nil
}

// first handles the client-first-message, and returns the salt, the iteration count and the nonce.
func (s *scramSteps) first(x *Exchange, message string) ([]byte, error) {
	byToken := announcesToken(message)
	server, err := hashes[s.mechanism].NewServer(func(name string) (scram.StoredCredentials, error) {
		x.user = name
		s.challenge.credential = s.lookUp(x, name, byToken)
		return s.challenge.credential, nil
	})
	if err != nil {
		return nil, err
	}
	s.conversation = server.NewConversation()
	reply, err := s.conversation.Step(message)
	if err != nil {
		return nil, errors.New("a broken first message of SCRAM")
	}
	name, other := s.conversation.Username(), s.conversation.AuthzID()
	if other != "" && other != name {
		return nil, errAuthzID(name, other)
	}
	s.challenge.hash, s.challenge.clientFirst, s.challenge.serverFirst = hashes[s.mechanism], message, reply
	return []byte(reply), nil
}

// lookUp returns the credential of a user name or a delegation token id, or a decoy if there is none.
func (s *scramSteps) lookUp(x *Exchange, name string, byToken bool) scram.StoredCredentials {
	a := x.authenticator
	decoy := a.decoys.credential(name, s.mechanism) // always, so that timing reveals nothing
	var credential users.Credential
	var found bool
	if byToken {
		s.who.Token, x.validity = true, a.tokenValidity(name, s.mechanism)
		if a.options.Token != nil {
			var token Token
			token, found = a.options.Token(name, s.mechanism)
			s.who.Principal, s.who.Until, credential = token.Owner, token.Until, token.Credential
			s.who.Groups = token.Groups
		}
	} else {
		credential, found = a.options.Find(name, s.mechanism)
		s.who.Principal, x.validity = principal(name), a.passwordValidity(name, s.mechanism, credential)
	}
	if !found {
		s.missing = true
		credential = decoy
	}
	return scram.StoredCredentials{
		KeyFactors: scram.KeyFactors{Salt: string(credential.Salt), Iters: int(credential.Iterations)},
		StoredKey:  credential.StoredKey,
		ServerKey:  credential.ServerKey,
	}
}

// failure describes for the log why the client-final-message was rejected.
func (s *scramSteps) failure(err error) error {
	name := quoted(s.conversation.Username())
	switch {
	case s.who.Token && s.missing:
		return errors.New("there is no delegation token " + name)
	case s.missing:
		return errors.New("there is no user " + name + " with a password for " + s.mechanism.String())
	case errors.Is(err, errWrongProof):
		return errors.New("wrong password of " + name)
	}
	return errors.New("a broken last message of SCRAM from " + name + ": " + err.Error())
}

// announcesToken reports whether the client's first message says that the name in it is a delegation
// token's id. Extensions follow the nonce, which is the fourth field.
func announcesToken(message string) bool {
	fields := strings.Split(message, ",")
	for _, field := range fields[min(4, len(fields)):] {
		if name, value, _ := strings.Cut(field, "="); name == "tokenauth" {
			return strings.EqualFold(value, "true")
		}
	}
	return false
}

// principal returns the Kafka principal of a user name.
func principal(user string) string { return "User:" + user }

// errAuthzID rejects an authorization id that differs from the user name. Kafka does not support
// impersonation.
func errAuthzID(name, other string) error {
	return &Error{
		Answer: "Authentication failed: Client requested an authorization id that is different from username",
		Cause:  quoted(name) + " asked to act as " + quoted(other),
	}
}
