package login

import (
	"crypto/elliptic"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

// present sends a token as a client does, and returns how the exchange ended.
func present(t testing.TB, b *Authenticator, token string) (*Identity, *Error) {
	t.Helper()
	exchange := begin(t, b, OAuthBearer)
	reply, who, err := exchange.Step(t.Context(), []byte("n,,\x01auth=Bearer "+token+"\x01\x01"))
	if who != nil {
		if err != nil || len(reply) != 0 || exchange.Refusal() != nil {
			t.Fatalf("got %+v with the answer %q, the error %v and %v", who, reply, err, exchange.Refusal())
		}
		return who, nil
	}
	if err != nil {
		return nil, refused(t, who, err, token)
	}
	early := exchange.Refusal()
	if early == nil || early.Answer != string(reply) {
		t.Fatalf("the client hears %q, the log %v", reply, early)
	}
	_, who, err = exchange.Step(t.Context(), []byte{1})
	return nil, refused(t, who, err, token)
}

func TestTokensOfAllAlgorithms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := &issuer{}
		elliptic256, elliptic521, edwards := newEC(t, elliptic.P256()), newEC(t, elliptic.P521()), newEd(t)
		keys := map[jose.SignatureAlgorithm]jose.JSONWebKey{
			jose.RS256: provider.rotate("rsa", newRSA(), false),
			jose.ES256: provider.rotate("p256", elliptic256, false),
			jose.ES512: provider.rotate("p521", elliptic521, false),
			jose.EdDSA: provider.rotate("ed", edwards, false),
		}
		keys[jose.PS512] = keys[jose.RS256]
		authenticator := authenticatorOf(provider.publishFile(t).open(t))
		for algorithm, key := range keys {
			who, refusal := present(t, authenticator, sign(t, key, algorithm, claimsOf(nil)))
			if refusal != nil {
				t.Errorf("%s: %+v", algorithm, refusal)
			} else if who.Principal != "User:ann" || time.Until(who.Until).Round(time.Minute) != time.Hour {
				t.Errorf("%s: got %+v", algorithm, who)
			}
		}
		if _, refusal := present(t, authenticator, sign(t, edwards, jose.EdDSA, claimsOf(nil))); refusal != nil {
			t.Errorf("a token without a key id: %+v", refusal)
		}
	})
}

func TestFranzGoLogsInWithAToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := &issuer{}
		key := provider.rotate("1", newEC(t, elliptic.P256()), false)
		authenticator := authenticatorOf(provider.publishFile(t).open(t))
		auth := oauth.Auth{
			Token: sign(t, key, jose.ES256, claimsOf(nil)), Zid: "ann",
			Extensions: map[string]string{"logicalCluster": "lkc-1", "identityPoolId": "pool-1"},
		}
		if who, err := talk(t, authenticator, auth.AsMechanism()); err != nil || who.Principal != "User:ann" {
			t.Errorf("got %+v, %v", who, err)
		}
		auth.Zid = "bob"
		who, err := talk(t, authenticator, auth.AsMechanism())
		refused(t, who, err, auth.Token)
	})
}

func TestClaims(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := &issuer{}
		key := provider.rotate("1", newEC(t, elliptic.P256()), false)
		authenticator := authenticatorOf(provider.publishFile(t).open(t))
		now := time.Now()
		for _, c := range []struct {
			name    string
			changes map[string]any
			cause   string // empty: the token is good
		}{
			{"one of several audiences", map[string]any{"aud": []string{"x", "other"}}, ""},
			{"no audience", map[string]any{"aud": nil}, "audience"},
			{"another audience", map[string]any{"aud": "web"}, `audience, "web"`},
			{"another issuer", map[string]any{"iss": "https://issuer.example/"}, "issuer"},
			{"no issuer", map[string]any{"iss": nil}, "issuer"},
			{"ended a moment ago", map[string]any{"exp": now.Add(-10 * time.Second).Unix()}, ""},
			{"ended", map[string]any{"exp": now.Add(-time.Minute).Unix()}, "ended"},
			{"no end", map[string]any{"exp": nil}, "without an end"},
			{"an end that is no number", map[string]any{"exp": "tomorrow"}, "broken claims"},
			{"an end that no clock can show", map[string]any{"exp": 1e300}, "broken claims"},
			{"begins in a moment", map[string]any{"nbf": now.Add(10 * time.Second).Unix()}, ""},
			{"begins later", map[string]any{"nbf": now.Add(time.Minute).Unix()}, "begins"},
			{"issued in the future", map[string]any{"iat": now.Add(time.Hour).Unix()}, "future"},
			{"no time of issue", map[string]any{"iat": nil}, "issued"},
			{"no subject", map[string]any{"sub": nil}, "sub is missing"},
			{"a blank subject", map[string]any{"sub": "  "}, "sub is empty"},
			{"a number as the subject", map[string]any{"sub": 7}, "broken claims"},
			{"a list of scopes", map[string]any{"scope": []string{"a", "b"}}, ""},
			{"a number as the scope", map[string]any{"scope": 7}, "scope"},
			{"a long name", map[string]any{"sub": strings.Repeat("n", 10_000), "exp": 1}, "ended"},
		} {
			who, refusal := present(t, authenticator, sign(t, key, jose.ES256, claimsOf(c.changes)))
			switch {
			case c.cause == "" && refusal != nil:
				t.Errorf("%s: refused: %s", c.name, refusal.Cause)
			case c.cause == "" && !who.Until.After(now):
				t.Errorf("%s: the login ends at %v, before it began", c.name, who.Until)
			case c.cause != "" && refusal == nil:
				t.Errorf("%s: let in as %+v", c.name, who)
			case c.cause != "" && refusal.Answer != `{"status":"invalid_token"}`:
				t.Errorf("%s: answered %s", c.name, refusal.Answer)
			case c.cause != "" && c.changes["sub"] == nil && refusal.User != "ann" && refusal.User != "":
				t.Errorf("%s: the user is %q", c.name, refusal.User)
			case c.cause != "" && (!strings.Contains(refusal.Cause, c.cause) || len(refusal.Cause) > 300):
				t.Errorf("%s: the log says %q", c.name, refusal.Cause)
			}
		}
	})
}

func TestClaimsWithOtherNamesAndANeededScope(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := &issuer{}
		key := provider.rotate("1", newEC(t, elliptic.P256()), false)
		o := provider.publishFile(t).options()
		o.SubjectClaim, o.ScopeClaim, o.Scope = "client", "scp", []string{"kafka"}
		strict, err := OpenOAuth(o)
		if err != nil {
			t.Fatal(err)
		}
		defer strict.Close()
		authenticator := authenticatorOf(strict)
		for _, scope := range []any{"read kafka", []string{"read", "kafka"}} {
			token := sign(t, key, jose.ES256, claimsOf(map[string]any{"client": "svc", "scp": scope}))
			if who, refusal := present(t, authenticator, token); refusal != nil || who.Principal != "User:svc" {
				t.Errorf("scope %v: got %+v, %+v", scope, who, refusal)
			}
		}
		token := sign(t, key, jose.ES256, claimsOf(map[string]any{"client": "svc", "scp": "read"}))
		if _, refusal := present(t, authenticator, token); refusal == nil ||
			refusal.Answer != `{"status":"insufficient_scope", "scope":"kafka"}` {
			t.Errorf("got %+v", refusal)
		}
	})
}

func TestForgedTokens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := &issuer{}
		good := provider.rotate("1", newRSA(), false)
		authenticator := authenticatorOf(provider.publishFile(t).open(t))
		if _, refusal := present(t, authenticator, sign(t, good, jose.RS256, claimsOf(nil))); refusal != nil {
			t.Fatal(refusal.Cause)
		}
		public := x509.MarshalPKCS1PublicKey(&newRSA().PublicKey)
		pemPublic := pem.EncodeToMemory(&pem.Block{Type: "RSA PUBLIC KEY", Bytes: public})
		token := sign(t, good, jose.RS256, claimsOf(nil))
		parts := strings.Split(token, ".")
		shared := jose.JSONWebKey{Key: pemPublic, KeyID: "1"}
		untrusted := jose.JSONWebKey{Key: newEC(t, elliptic.P256()), KeyID: "1"}
		encode := func(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }
		payload := encode(`{"iss":"https://issuer.example","aud":"kafka","sub":"root","iat":1,"exp":99999999999}`)
		for name, token := range map[string]string{
			"no signature":              encode(`{"alg":"none"}`) + "." + parts[1] + ".",
			"none and a signature":      encode(`{"alg":"none","kid":"1"}`) + "." + parts[1] + "." + parts[2],
			"HMAC with the public key":  sign(t, shared, jose.HS256, claimsOf(nil)),
			"a key of another type":     sign(t, untrusted, jose.ES256, claimsOf(nil)),
			"an untrusted key":          sign(t, newEd(t), jose.EdDSA, claimsOf(nil)),
			"other claims":              parts[0] + "." + payload + "." + parts[2],
			"a cut signature":           token[:len(token)-4],
			"an unknown critical field": encode(`{"alg":"RS256","crit":["x"],"x":1}`) + "." + parts[1] + "." + parts[2],
			"four parts":                token + ".x",
			"text":                      "nonsense",
			"a huge one":                strings.Repeat("a", maxBearerBytes),
		} {
			who, refusal := present(t, authenticator, token)
			if refusal == nil {
				t.Errorf("%s is let in as %+v", name, who)
			} else if refusal.Answer != `{"status":"invalid_token"}` || refusal.Busy {
				t.Errorf("%s: got %+v", name, refusal)
			}
		}
	})
}

func TestBrokenBearerMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := &issuer{}
		provider.rotate("1", newEd(t), false)
		authenticator := authenticatorOf(provider.publishFile(t).open(t))
		for _, message := range []string{
			"", "\x01", "n,,\x01\x01", "n,,\x01auth=Bearer \x01\x01", "n,,\x01auth=Basic abc\x01\x01",
			"n,,\x01auth=Bearer abc",
			"n,,\x01auth=Bearer abc\x01", "y,,\x01auth=Bearer abc\x01\x01", "n,b=x,\x01auth=Bearer abc\x01\x01",
			"n,a=,\x01auth=Bearer abc\x01\x01", "n\x01auth=Bearer abc\x01\x01", "n,,\x01x=1\x01\x01",
			"n,,\x01auth=Bearer abc\x01auth=Bearer abd\x01\x01", "n,,\x01auth=Bearer abc\x01k1=v\x01\x01",
			"n,,\x01auth=Bearer abc\x01k=\x01\x01", "n,,\x01auth=Bearer abc\x01k=\x02\x01\x01",
		} {
			exchange := begin(t, authenticator, OAuthBearer)
			_, who, err := exchange.Step(t.Context(), []byte(message))
			if refusal := refused(t, who, err, "abc"); strings.HasPrefix(refusal.Answer, "{") {
				t.Errorf("%q is answered %s", message, refusal.Answer)
			}
		}
	})
}

func TestOAuthNeedsWhatMakesTokensSafe(t *testing.T) {
	dir := t.TempDir()
	empty := filepath.Join(dir, "empty.json")
	secret := filepath.Join(dir, "secret.json")
	for name, text := range map[string]string{
		empty: `{"keys":[]}`, secret: `{"keys":[{"kty":"oct","k":"c2VjcmV0LXdvcmQ"}]}`,
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	remote := strings.Replace(newIssuer(t).location, "http:", "https:", 1)
	good := OAuthOptions{Keys: empty, Issuer: "i", Audience: []string{"a"}}
	for name, change := range map[string]func(*OAuthOptions){
		"no issuer":          func(o *OAuthOptions) { o.Issuer = "" },
		"no audience":        func(o *OAuthOptions) { o.Audience = nil },
		"a negative skew":    func(o *OAuthOptions) { o.ClockSkew = -1 },
		"no keys":            func(o *OAuthOptions) { o.Keys = "" },
		"a missing file":     func(o *OAuthOptions) { o.Keys = filepath.Join(dir, "missing") },
		"an empty set":       func(*OAuthOptions) {},
		"a key for HMAC":     func(o *OAuthOptions) { o.Keys = secret },
		"a missing CA":       func(o *OAuthOptions) { o.Keys, o.CA = remote, empty+"x" },
		"a CA that is no CA": func(o *OAuthOptions) { o.Keys, o.CA = remote, secret },
	} {
		o := good
		change(&o)
		if _, err := OpenOAuth(o); err == nil {
			t.Errorf("%s: opened", name)
		} else if strings.Contains(err.Error(), "c2VjcmV0") {
			t.Errorf("%s: the error tells a key: %v", name, err)
		}
	}
}

func BenchmarkToken(b *testing.B) {
	provider := &issuer{}
	for algorithm, key := range map[jose.SignatureAlgorithm]jose.JSONWebKey{
		jose.RS256: provider.rotate("rsa", newRSA(), false),
		jose.ES256: provider.rotate("p256", newEC(b, elliptic.P256()), false),
		jose.ES512: provider.rotate("p521", newEC(b, elliptic.P521()), false),
	} {
		checker := provider.publishFile(b).open(b)
		token := sign(b, key, algorithm, claimsOf(nil))
		b.Run(string(algorithm), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := checker.check(token, time.Now()); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
