package login

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/rs/zerolog"
)

// issuer is a small provider of tokens with keys that rotate.
type issuer struct {
	location string // of its public keys, as OAuthOptions.Keys has it

	mu    sync.Mutex
	keys  []jose.JSONWebKey // private ones
	down  bool
	reads int
}

// newIssuer returns one that publishes its keys at a loopback port.
func newIssuer(t testing.TB) *issuer {
	i := &issuer{}
	server := httptest.NewServer(i)
	t.Cleanup(server.Close)
	i.location = server.URL
	return i
}

// publishFile publishes the present keys in a file, which tests in virtual time can read.
func (i *issuer) publishFile(t testing.TB) *issuer {
	t.Helper()
	if i.location == "" {
		i.location = "file://" + filepath.Join(t.TempDir(), "keys.json")
	}
	if err := os.WriteFile(strings.TrimPrefix(i.location, "file://"), i.published(), 0o600); err != nil {
		t.Fatal(err)
	}
	return i
}

func (i *issuer) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.reads++
	if i.down {
		http.Error(w, "down", http.StatusServiceUnavailable)
		return
	}
	_, _ = w.Write(i.published())
}

// published returns the JWKS.
func (i *issuer) published() []byte {
	var set jose.JSONWebKeySet
	for _, key := range i.keys {
		set.Keys = append(set.Keys, key.Public())
	}
	data, err := json.Marshal(set)
	if err != nil {
		panic(err)
	}
	return data
}

// rotate makes the issuer sign with a new key. The old ones are no longer published if only is true.
func (i *issuer) rotate(id string, key crypto.Signer, only bool) jose.JSONWebKey {
	i.mu.Lock()
	defer i.mu.Unlock()
	one := jose.JSONWebKey{Key: key, KeyID: id, Use: "sig"}
	if only {
		i.keys = nil
	}
	i.keys = append(i.keys, one)
	return one
}

func (i *issuer) fail(down bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.down = down
}

func (i *issuer) options() OAuthOptions {
	return OAuthOptions{
		Keys: i.location, Issuer: "https://issuer.example", Audience: []string{"kafka", "other"},
		ClockSkew: 30 * time.Second, Log: zerolog.Nop(), pause: time.Millisecond,
	}
}

func (i *issuer) open(t testing.TB) *OAuth {
	t.Helper()
	oauth, err := OpenOAuth(i.options())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(oauth.Close)
	return oauth
}

func authenticatorOf(oauth *OAuth) *Authenticator {
	return New(Options{Mechanisms: []string{OAuthBearer}, Find: newTown().find, OAuth: oauth})
}

// claimsOf returns good claims with changes: those that are nil are left out.
func claimsOf(changes map[string]any) map[string]any {
	now := time.Now()
	claims := map[string]any{
		"iss": "https://issuer.example", "aud": "kafka", "sub": "ann",
		"iat": now.Unix(), "exp": now.Add(time.Hour).Unix(),
	}
	maps.Copy(claims, changes)
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
	return claims
}

func sign(t testing.TB, key any, algorithm jose.SignatureAlgorithm, claims map[string]any) string {
	t.Helper()
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: algorithm, Key: key}, nil)
	if err != nil {
		t.Fatal(err)
	}
	token, err := jwt.Signed(signer).Claims(claims).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	return token
}

func newEC(t testing.TB, curve elliptic.Curve) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(curve, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func newEd(t testing.TB) ed25519.PrivateKey {
	t.Helper()
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

var newRSA = sync.OnceValue(func() *rsa.PrivateKey {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		panic(err)
	}
	return key
})
