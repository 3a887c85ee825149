package login

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// The names of the SASL mechanisms, as clients send them in SaslHandshake.
const (
	Plain       = "PLAIN"
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
	OAuthBearer = "OAUTHBEARER"
	GSSAPI      = "GSSAPI"
)

// Known returns the names of all SASL mechanisms that this package implements.
func Known() []string { return []string{Plain, ScramSHA256, ScramSHA512, OAuthBearer, GSSAPI} }

// Options configure an Authenticator.
type Options struct {
	// Mechanisms lists the SASL mechanisms to enable, a subset of Known.
	Mechanisms []string

	// Find looks up a user's SCRAM credential in the latest metadata image.
	Find func(user string, m users.Mechanism) (users.Credential, bool)

	// Token looks up a currently valid delegation token by its id. If Token is nil, no delegation token is
	// accepted.
	Token func(id string, m users.Mechanism) (Token, bool)

	// OAuth validates OAUTHBEARER tokens. If it is nil, that mechanism is disabled.
	OAuth *OAuth

	// Directory checks the passwords of PLAIN that no credential matches. It may be nil.
	Directory *Directory

	// Kerberos accepts GSSAPI tickets. If it is nil, that mechanism is disabled.
	Kerberos Kerberos

	// Secret returns the key from which decoy credentials for unknown users are derived. It should be
	// random, the same on all nodes, and never change. If Secret is nil or returns nothing, a random local
	// key is used.
	Secret func() []byte

	// Queue limits the CPU time of authentication. All listeners of a node should share one. If it is nil,
	// New creates one.
	Queue *Queue

	// Reauthenticate returns the maximum lifetime of a SASL session (connections.max.reauth.ms, KIP-368). It is
	// called at each login. Nil and zero mean no limit.
	Reauthenticate func() time.Duration
}

// Token is a delegation token (KIP-48). A client that authenticates with it acts as its owner.
type Token struct {
	Owner  string     // a principal, such as "User:ann"
	Groups acl.Groups // the owner's groups when the token was created
	// derived from the token's HMAC in base64, which clients use as the password
	Credential users.Credential
	Until      time.Time
}

// Identity is the result of a successful authentication.
type Identity struct {
	Principal string     // such as "User:ann"
	Groups    acl.Groups // from the claim of an OAuth token, or from the directory
	Until     time.Time  // when the session expires unless the client re-authenticates; zero: never
	Token     bool       // the client used a delegation token, and so may not create other tokens
	Directory bool       // the LDAP directory has checked the password, and its answer counts only until Until
}

// DirectoryUntil returns the end of a login through the directory in Unix milliseconds, and otherwise 0.
func (i *Identity) DirectoryUntil() int64 {
	if !i.Directory {
		return 0
	}
	return i.Until.UnixMilli()
}

// Authenticator performs the server side of SASL authentication for one listener. It is safe for concurrent
// use.
type Authenticator struct {
	options         Options
	decoys          decoys
	credentialCache *credentialCache
}

// New returns an Authenticator. It ignores unknown mechanisms.
func New(o Options) *Authenticator {
	o.Mechanisms = slices.DeleteFunc(slices.Clone(o.Mechanisms), func(name string) bool {
		return !slices.Contains(Known(), name) || name == OAuthBearer && o.OAuth == nil ||
			name == GSSAPI && o.Kerberos == nil
	})
	if o.Queue == nil {
		o.Queue = NewQueue()
	}
	if o.Reauthenticate == nil {
		o.Reauthenticate = func() time.Duration { return 0 }
	}
	return &Authenticator{options: o, decoys: newDecoys(o.Secret), credentialCache: newCredentialCache()}
}

// Mechanisms returns the enabled mechanisms, for the SaslHandshake response. The caller must not modify the
// slice.
func (a *Authenticator) Mechanisms() []string { return a.options.Mechanisms }

// Begin starts a SASL exchange with one client. If the mechanism is not enabled, it returns an *Error, which
// the caller reports as UNSUPPORTED_SASL_MECHANISM.
func (a *Authenticator) Begin(mechanism string) (*Exchange, error) {
	if !slices.Contains(a.options.Mechanisms, mechanism) {
		return nil, &Error{
			Answer: "Unsupported SASL mechanism " + quoted(mechanism),
			Cause:  "the listener does not offer the mechanism " + quoted(mechanism),
		}
	}
	x := &Exchange{mechanism: mechanism, authenticator: a}
	switch mechanism {
	case ScramSHA256:
		x.steps = &scramSteps{mechanism: users.SHA256}
	case ScramSHA512:
		x.steps = &scramSteps{mechanism: users.SHA512}
	case Plain:
		x.steps = plainSteps{}
	case OAuthBearer:
		x.steps = bearerSteps{}
	case GSSAPI:
		x.steps = &gssapiSteps{}
	}
	return x, nil
}
