package users

import (
	"fmt"
	"unicode/utf8"

	"github.com/chronik-go/chronik/protocol"
)

// Mechanism is a SCRAM mechanism, by the number that Kafka gives it in its protocol.
type Mechanism int8

// The supported SCRAM mechanisms.
const (
	SHA256 Mechanism = 1
	SHA512 Mechanism = 2
)

// Mechanisms returns all mechanisms, in order.
func Mechanisms() []Mechanism { return []Mechanism{SHA256, SHA512} }

// String returns the name that clients use.
func (m Mechanism) String() string {
	switch m {
	case SHA256:
		return "SCRAM-SHA-256"
	case SHA512:
		return "SCRAM-SHA-512"
	}
	return fmt.Sprintf("mechanism %d", int8(m))
}

// The iterations that Kafka lets a credential have. Clients refuse fewer.
const (
	MinIterations = 4096
	MaxIterations = 16384
)

// maxSalt bounds the size of a salt, which clients choose and every broker stores. Real ones have 16 to 32
// bytes.
const maxSalt = 1024

// Credential is the SCRAM credential of one user for one mechanism (RFC 5802). It is immutable.
type Credential struct {
	Salt       []byte
	Iterations int32
	StoredKey  []byte
	ServerKey  []byte
}

// String implements fmt.Stringer. It hides the keys, which would allow offline guessing of the password.
func (Credential) String() string { return "[hidden]" }

// GoString implements fmt.GoStringer.
func (Credential) GoString() string { return "[hidden]" }

// Account is a user with a credential for each mechanism.
type Account struct {
	Name        string
	Credentials map[Mechanism]Credential
}

// Key identifies a credential by user and mechanism.
type Key struct {
	User      string
	Mechanism Mechanism
}

// Check returns the error of Kafka's controller if the user name or the mechanism is invalid.
func (k Key) Check() error {
	switch {
	case k.User == "":
		return protocol.Errorf(protocol.UnacceptableCredential, "Username must not be empty")
	case len(k.User) > maxName:
		return protocol.Errorf(protocol.UnacceptableCredential, "Username is longer than %d bytes", maxName)
	case !utf8.ValidString(k.User):
		return protocol.Errorf(protocol.UnacceptableCredential, "Username must be UTF-8")
	case k.Mechanism != SHA256 && k.Mechanism != SHA512:
		return protocol.Errorf(protocol.UnsupportedSaslMechanism, "Unknown SCRAM mechanism")
	}
	return nil
}

// Check returns an error if the credential is invalid for mechanism m.
func (c Credential) Check(m Mechanism) error {
	size := m.hash()().Size()
	switch {
	case c.Iterations < MinIterations:
		return protocol.Errorf(protocol.UnacceptableCredential, "Too few iterations")
	case c.Iterations > MaxIterations:
		return protocol.Errorf(protocol.UnacceptableCredential, "Too many iterations")
	case len(c.Salt) > maxSalt:
		return protocol.Errorf(protocol.UnacceptableCredential, "The salt is longer than %d bytes", maxSalt)
	case len(c.StoredKey) != size || len(c.ServerKey) != size:
		return protocol.Errorf(protocol.UnacceptableCredential, "The keys do not have %d bytes", size)
	}
	return nil
}
