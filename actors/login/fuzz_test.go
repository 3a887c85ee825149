package login

import (
	"bytes"
	"context"
	"crypto/elliptic"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// fuzzAuthenticator has one user, whose key no message can prove to have.
func fuzzAuthenticator(f *testing.F) *Authenticator {
	here := newTown()
	here.add(f, "ann", "secret", users.SHA256)
	here.addToken(f, "id-1", "aG1hYw==", "User:ann", time.Now().Add(time.Hour))
	return here.authenticator()
}

func FuzzScram(f *testing.F) {
	authenticator := fuzzAuthenticator(f)
	f.Add([]byte("n,,n=ann,r=nonce"), []byte("c=biws,r=nonce,p=AAAA"))
	f.Add([]byte("n,a=ann,n=ann,r=nonce,tokenauth=true"), []byte("c=biws,r=nonce,x=1,p=AAAA"))
	f.Fuzz(func(t *testing.T, first, last []byte) {
		exchange := begin(t, authenticator, ScramSHA256)
		reply, who, err := exchange.Step(context.Background(), first)
		if err != nil {
			refused(t, who, err)
			return
		}
		nonce, _, _ := bytes.Cut(bytes.TrimPrefix(reply, []byte("r=")), []byte(","))
		last = bytes.ReplaceAll(last, []byte("r=nonce"), append([]byte("r="), nonce...))
		_, who, err = exchange.Step(context.Background(), last)
		refused(t, who, err)
	})
}

func FuzzPlain(f *testing.F) {
	f.Add([]byte("\x00ann\x00secret"))
	f.Add([]byte("ann\x00ann\x00"))
	f.Fuzz(func(t *testing.T, message []byte) {
		authzID, user, password, err := parsePlain(message)
		if err == nil && authzID+"\x00"+user+"\x00"+password != string(message) {
			t.Errorf("%q became %q, %q, %q", message, authzID, user, password)
		}
	})
}

func FuzzBearer(f *testing.F) {
	f.Add("n,,\x01auth=Bearer abc\x01\x01")
	f.Add("n,a=an=2Cn,\x01x=y\x01auth=bearer a.b.c\x01\x01")
	f.Fuzz(func(t *testing.T, message string) {
		_, token, err := parseBearer(message)
		if err == nil && (token == "" || !strings.Contains(message, token)) {
			t.Errorf("%q has the token %q", message, token)
		}
	})
}

func FuzzToken(f *testing.F) {
	provider := &issuer{}
	private := provider.rotate("1", newEC(f, elliptic.P256()), false)
	checker := provider.publishFile(f).open(f)
	good := sign(f, private, jose.ES256, claimsOf(nil))
	f.Add(good)
	f.Add("e30.e30.e30")
	f.Fuzz(func(t *testing.T, token string) {
		owner, err := checker.check(token, time.Now())
		if err == nil && token != good {
			t.Errorf("%q is let in as %q", token, owner.user)
		}
	})
}

func FuzzKeys(f *testing.F) {
	provider := &issuer{}
	provider.rotate("1", newEC(f, elliptic.P256()), false)
	f.Add(provider.published())
	f.Add([]byte(`{"keys":[{"kty":"oct","k":"AAAA"},{"kty":"OKP","crv":"X25519"},7]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		keys, err := parseKeys(data, true)
		if (err == nil) != (len(keys.usable) > 0) {
			t.Errorf("got %d keys and the error %v", len(keys.usable), err)
		}
		for _, key := range keys.usable {
			if key.public == nil {
				t.Errorf("a key without a public part: %v", key.id)
			}
		}
	})
}
