package login

import (
	"context"
	"crypto/elliptic"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
)

func TestANewKeyIsFetchedWhenATokenNeedsIt(t *testing.T) {
	provider := newIssuer(t)
	old := provider.rotate("old", newEC(t, elliptic.P256()), false)
	authenticator := authenticatorOf(provider.open(t))
	if _, refusal := present(t, authenticator, sign(t, old, jose.ES256, claimsOf(nil))); refusal != nil {
		t.Fatal(refusal.Cause)
	}
	next := provider.rotate("next", newEC(t, elliptic.P256()), true)
	if _, refusal := present(t, authenticator, sign(t, next, jose.ES256, claimsOf(nil))); refusal != nil {
		t.Errorf("the new key: %s", refusal.Cause)
	}
	if _, refusal := present(t, authenticator, sign(t, old, jose.ES256, claimsOf(nil))); refusal == nil {
		t.Error("the old key still lets in, though the issuer took it back")
	}
}

func TestKeysAreKeptWhileTheirIssuerIsDown(t *testing.T) {
	provider := newIssuer(t)
	key := provider.rotate("1", newEC(t, elliptic.P256()), false)
	authenticator := authenticatorOf(provider.open(t))
	token := sign(t, key, jose.ES256, claimsOf(nil))
	if _, refusal := present(t, authenticator, token); refusal != nil {
		t.Fatal(refusal.Cause)
	}
	provider.fail(true)
	unknown := jose.JSONWebKey{Key: newEC(t, elliptic.P256()), KeyID: "2"}
	_, refusal := present(t, authenticator, sign(t, unknown, jose.ES256, claimsOf(nil)))
	if refusal == nil || !refusal.Busy {
		t.Errorf("an unknown key while nobody can be asked: got %+v, want it busy", refusal)
	}
	if _, refusal := present(t, authenticator, token); refusal != nil {
		t.Errorf("a known key: %s", refusal.Cause)
	}
}

func TestKeysOfAFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := &issuer{}
		key := provider.rotate("1", newEd(t), false)
		authenticator := authenticatorOf(provider.publishFile(t).open(t))
		if _, refusal := present(t, authenticator, sign(t, key, jose.EdDSA, claimsOf(nil))); refusal != nil {
			t.Errorf("got %+v", refusal)
		}
		next := provider.rotate("2", newEd(t), false)
		provider.publishFile(t)
		if _, refusal := present(t, authenticator, sign(t, next, jose.EdDSA, claimsOf(nil))); refusal != nil {
			t.Errorf("after a change of the file: %+v", refusal)
		}
	})
}

func TestKeysOverTLS(t *testing.T) {
	provider := newIssuer(t)
	key := provider.rotate("1", newEd(t), false)
	safe := httptest.NewTLSServer(provider)
	defer safe.Close()
	away := httptest.NewTLSServer(http.RedirectHandler(provider.location, http.StatusFound))
	defer away.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	block := &pem.Block{Type: "CERTIFICATE", Bytes: safe.Certificate().Raw} // which all servers of httptest have
	if err := os.WriteFile(ca, pem.EncodeToMemory(block), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, keys, ca string
		good           bool
	}{
		{"a known authority", safe.URL, ca, true},
		{"an unknown authority", safe.URL, "", false},
		{"a redirect to an address without TLS", away.URL, ca, false},
	} {
		o := provider.options()
		o.Keys, o.CA = c.keys, c.ca
		oauth, err := OpenOAuth(o)
		if err != nil {
			t.Fatal(err)
		}
		who, refusal := present(t, authenticatorOf(oauth), sign(t, key, jose.EdDSA, claimsOf(nil)))
		if (who != nil) != c.good || !c.good && !refusal.Busy {
			t.Errorf("%s: got %+v, %+v", c.name, who, refusal)
		}
		oauth.Close()
	}
}

// counted is a source of keys that counts how often it is read.
type counted struct {
	reads atomic.Int64
	err   atomic.Pointer[error]
}

func (c *counted) read(context.Context) (keySet, error) {
	c.reads.Add(1)
	if err := c.err.Load(); err != nil {
		return keySet{}, *err
	}
	return keySet{usable: []signingKey{{id: "1"}}}, nil
}

func TestHowOftenKeysAreRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &counted{}
		cache := newJWKSCache(source.read, OAuthOptions{Refresh: time.Hour, pause: keysPause})
		cache.start(0)
		defer cache.close()
		expect := func(after time.Duration, reads int64, why string) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			if got := source.reads.Swap(0); got != reads {
				t.Errorf("%s: %d reads, want %d", why, got, reads)
			}
		}
		expect(time.Millisecond, 1, "at the start")
		expect(24*time.Hour+time.Minute, 24, "in a day")
		for range 100 {
			go func() { _ = cache.await(t.Context()) }()
		}
		expect(time.Second, 1, "for many logins at once")
		for range 600 {
			go func() { _ = cache.await(t.Context()) }()
			time.Sleep(100 * time.Millisecond)
		}
		expect(0, int64(time.Minute/keysPause), "for logins that go on for a minute")
		broken := errors.New("down")
		source.err.Store(&broken)
		time.Sleep(2 * time.Hour)
		source.reads.Store(0)
		expect(time.Hour, int64(time.Hour/keysBackoff.Max), "while it is down")
		if len(cache.newest().usable) != 1 {
			t.Error("the keys are gone")
		}
	})
}

func TestAReadThatPanicsIsOneThatFails(t *testing.T) {
	fails := func(context.Context) (keySet, error) { panic("secret") }
	cache := newJWKSCache(fails, OAuthOptions{Refresh: time.Hour, pause: keysPause})
	cache.start(0)
	defer cache.close()
	if err := cache.await(t.Context()); err == nil {
		t.Error("no error")
	}
}

func TestAReloadDropsAKeyThatTheIssuerHasTakenBack(t *testing.T) {
	provider := newIssuer(t)
	token := sign(t, provider.rotate("old", newEC(t, elliptic.P256()), false), jose.ES256, claimsOf(nil))
	oauth := provider.open(t)
	if _, refusal := present(t, authenticatorOf(oauth), token); refusal != nil {
		t.Fatal(refusal.Cause)
	}
	provider.rotate("next", newEC(t, elliptic.P256()), true)
	if err := oauth.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, refusal := present(t, authenticatorOf(oauth), token); refusal == nil {
		t.Error("the old key still lets in")
	}
	provider.fail(true)
	if oauth.Reload(t.Context()) == nil {
		t.Error("an issuer that is down is not reported")
	}
}
