package login

import (
	"context"
	"errors"
	"strings"

	"github.com/xdg-go/scram"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// longestMessage bounds the messages of PLAIN and SCRAM, in bytes. Names and passwords are far shorter.
const longestMessage = 16 << 10

// scramSteps are the two messages of SCRAM (RFC 5802, RFC 7677). The library answers the first, and
// scramChallenge the second. Kafka adds delegation tokens, which clients announce by the extension
// tokenauth=true of their first message.
type scramSteps struct {
	mechanism    users.Mechanism
	conversation *scram.ServerConversation
	challenge    scramChallenge
	who          Identity
	missing      bool // the client plays against a made-up credential
}

func (s *scramSteps) step(_ context.Context, x *Exchange, message []byte) ([]byte, *Identity, error) {
	if len(message) > longestMessage {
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

// first answers the client's first message.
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
		return nil, actsForOther(name, other)
	}
	s.challenge.hash, s.challenge.clientFirst, s.challenge.serverFirst = hashes[s.mechanism], message, reply
	return []byte(reply), nil
}

// lookUp returns the credential that a name stands for, or a made-up one.
func (s *scramSteps) lookUp(x *Exchange, name string, byToken bool) scram.StoredCredentials {
	b := x.book
	stranger := b.strangers.credential(name, s.mechanism) // for everybody: it takes a moment
	var credential users.Credential
	var found bool
	if byToken {
		s.who.Token, x.validity = true, b.tokenValidity(name, s.mechanism)
		if b.options.Token != nil {
			var token Token
			token, found = b.options.Token(name, s.mechanism)
			s.who.Principal, s.who.Until, credential = token.Owner, token.Until, token.Credential
			s.who.Groups = token.Groups
		}
	} else {
		credential, found = b.options.Find(name, s.mechanism)
		s.who.Principal, x.validity = principal(name), b.passwordValidity(name, s.mechanism, credential)
	}
	if !found {
		s.missing = true
		credential = stranger
	}
	return scram.StoredCredentials{
		KeyFactors: scram.KeyFactors{Salt: string(credential.Salt), Iters: int(credential.Iterations)},
		StoredKey:  credential.StoredKey,
		ServerKey:  credential.ServerKey,
	}
}

// failure says for the log why the client's last message did not do.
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

// announcesToken returns whether the client's first message says that the name in it is a delegation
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

// principal returns the principal of a user who logged in by name.
func principal(user string) string { return "User:" + user }

// actsForOther refuses clients that log in as one user to act as another, which Kafka does not have.
func actsForOther(name, other string) error {
	return &Error{
		Answer: "Authentication failed: Client requested an authorization id that is different from username",
		Cause:  quoted(name) + " asked to act as " + quoted(other),
	}
}
