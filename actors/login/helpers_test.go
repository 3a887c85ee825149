package login

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// town is who lives in the image of a test.
type town struct {
	users  map[string]map[users.Mechanism]users.Credential
	tokens map[string]Token
}

func newTown() *town {
	return &town{users: map[string]map[users.Mechanism]users.Credential{}, tokens: map[string]Token{}}
}

// add gives a user a password for the mechanisms, both if there are none.
func (o *town) add(t testing.TB, user, password string, mechanisms ...users.Mechanism) {
	t.Helper()
	if len(mechanisms) == 0 {
		mechanisms = []users.Mechanism{users.SHA256, users.SHA512}
	}
	for _, m := range mechanisms {
		credential, err := NewCredential(password, m)
		if err != nil {
			t.Fatal(err)
		}
		if o.users[user] == nil {
			o.users[user] = map[users.Mechanism]users.Credential{}
		}
		o.users[user][m] = credential
	}
}

// addToken adds a delegation token with SCRAM-SHA-256.
func (o *town) addToken(t testing.TB, id, hmac, owner string, until time.Time) {
	t.Helper()
	credential, err := NewCredential(hmac, users.SHA256)
	if err != nil {
		t.Fatal(err)
	}
	o.tokens[id] = Token{Owner: owner, Credential: credential, Until: until}
}

func (o *town) find(user string, m users.Mechanism) (users.Credential, bool) {
	credential, ok := o.users[user][m]
	return credential, ok
}

func (o *town) token(id string, m users.Mechanism) (Token, bool) {
	token, ok := o.tokens[id]
	return token, ok && m == users.SHA256
}

func (o *town) authenticator() *Authenticator {
	return New(Options{Mechanisms: Known(), Find: o.find, Token: o.token})
}

func begin(t testing.TB, b *Authenticator, mechanism string) *Exchange {
	t.Helper()
	exchange, err := b.Begin(mechanism)
	if err != nil {
		t.Fatal(err)
	}
	return exchange
}

// refused returns the error, which must be there, and must keep the words to itself.
func refused(t testing.TB, who *Identity, err error, secrets ...string) *Error {
	t.Helper()
	var refusal *Error
	if who != nil || !errors.As(err, &refusal) {
		t.Fatalf("got identity %v and error %v, want none and an *Error", who, err)
	}
	for _, secret := range secrets {
		if strings.Contains(refusal.Answer+refusal.Cause, secret) {
			t.Errorf("the error tells %q: %q, %q", secret, refusal.Answer, refusal.Cause)
		}
	}
	return refusal
}
