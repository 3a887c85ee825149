package login

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// The mechanisms, by the names that clients use.
const (
	Plain       = "PLAIN"
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
	OAuthBearer = "OAUTHBEARER"
)

// Known returns all mechanisms that there are.
func Known() []string { return []string{Plain, ScramSHA256, ScramSHA512, OAuthBearer} }

// Options say what the clients of a listener may log in with.
type Options struct {
	// Mechanisms are those that the listener offers, of Known.
	Mechanisms []string

	// Find returns what the newest image holds of a user's password.
	Find func(user string, m users.Mechanism) (users.Credential, bool)

	// Token returns a delegation token that is valid now, by its id. Nil if there are none.
	Token func(id string, m users.Mechanism) (Token, bool)

	// OAuth checks the tokens of OAUTHBEARER, which is not offered without it.
	OAuth *OAuth

	// Secret keeps strangers from telling which users exist: it should be random, the same on all nodes,
	// and never change. Nil, or an empty one, means one of this process.
	Secret func() []byte

	// Queue is where logins wait for processor time; all listeners of a node share one. Nil: a new one.
	Queue *Queue

	// Reauthenticate is how long a login lasts at most, Kafka's connections.max.reauth.ms. Zero: without end.
	Reauthenticate time.Duration
}

// Token is a delegation token: a client that has it acts as its owner.
type Token struct {
	Owner      string           // with its type: "User:ann"
	Groups     acl.Groups       // that the owner had claimed when it created the token
	Credential users.Credential // of the token's HMAC in base 64, which is the password that clients use
	Until      time.Time
}

// Identity is who a client has turned out to be.
type Identity struct {
	Principal string     // with its type: "User:ann"
	Groups    acl.Groups // from the claim of an OAuth token
	Until     time.Time  // when the client has to log in again; zero: never
	Token     bool       // by a delegation token, with which no other tokens may be made
}

// Book checks the logins of one listener. It may be used from any goroutine.
type Book struct {
	options    Options
	strangers  strangers
	remembered *remembered
}

// New returns a book. Mechanisms that it does not know are not offered.
func New(o Options) *Book {
	o.Mechanisms = slices.DeleteFunc(slices.Clone(o.Mechanisms), func(name string) bool {
		return !slices.Contains(Known(), name) || name == OAuthBearer && o.OAuth == nil
	})
	if o.Queue == nil {
		o.Queue = NewQueue()
	}
	return &Book{options: o, strangers: newStrangers(o.Secret), remembered: newRemembered()}
}

// Mechanisms returns what the listener offers, for the answer to SaslHandshake. It must not be changed.
func (b *Book) Mechanisms() []string { return b.options.Mechanisms }

// Begin opens an exchange with one client. The error is an *Error that stands for UNSUPPORTED_SASL_MECHANISM.
func (b *Book) Begin(mechanism string) (*Exchange, error) {
	if !slices.Contains(b.options.Mechanisms, mechanism) {
		return nil, &Error{
			Answer: "Unsupported SASL mechanism " + quoted(mechanism),
			Cause:  "the listener does not offer the mechanism " + quoted(mechanism),
		}
	}
	x := &Exchange{mechanism: mechanism, book: b}
	switch mechanism {
	case ScramSHA256:
		x.steps = &scramSteps{mechanism: users.SHA256}
	case ScramSHA512:
		x.steps = &scramSteps{mechanism: users.SHA512}
	case Plain:
		x.steps = plainSteps{}
	case OAuthBearer:
		x.steps = bearerSteps{}
	}
	return x, nil
}
