package login

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"maps"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"
	"github.com/rs/zerolog"
	"golang.org/x/text/encoding/unicode"
)

type members = map[string]any

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// entryOf returns the JWK of a key, with the id "odd" and some members changed.
func entryOf(t *testing.T, key crypto.Signer, changes members) (entry members) {
	t.Helper()
	clean := must(jose.JSONWebKey{Key: key.Public(), KeyID: "odd"}.MarshalJSON())
	if err := json.Unmarshal(clean, &entry); err != nil {
		t.Fatal(err)
	}
	maps.Copy(entry, changes)
	return entry
}

func jwksOf(entries ...any) []byte { return must(json.Marshal(members{"keys": entries})) }

func chainOf(key crypto.Signer) []string {
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der := must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))
	return []string{base64.StdEncoding.EncodeToString(der)}
}

func jwksCacheOf(jwks []byte, remote bool, log zerolog.Logger) *jwksCache {
	read := func(context.Context) (keySet, error) { return parseKeys(jwks, remote) }
	return newJWKSCache(read, OAuthOptions{Log: log})
}

func TestKeysThatKafkaAcceptsVerifyTokens(t *testing.T) {
	raw, padded, standard := base64.RawURLEncoding, base64.URLEncoding, base64.StdEncoding
	// The x of this key begins with a zero byte.
	ec := must(ecdsa.ParseRawPrivateKey(elliptic.P256(), big.NewInt(379).FillBytes(make([]byte, 32))))
	ed, x, n := newEd(t), must(ec.PublicKey.Bytes())[1:33], newRSA().N.Bytes()
	keys := map[jose.SignatureAlgorithm]crypto.Signer{jose.RS256: newRSA(), jose.ES256: ec, jose.EdDSA: ed}
	for algorithm, cases := range map[jose.SignatureAlgorithm]map[string]members{
		jose.RS256: {
			"a padded modulus":         {"n": padded.EncodeToString(n)},
			"the standard alphabet":    {"n": standard.EncodeToString(n)},
			"white space":              {"n": raw.EncodeToString(n[:48]) + " \r\n" + raw.EncodeToString(n[48:])},
			"leading zeros":            {"n": raw.EncodeToString(append([]byte{0}, n...)), "e": "AAEAAQ=="},
			"wrong thumbprints":        {"x5c": chainOf(newRSA()), "x5t": "AAAA==", "x5t#S256": strings.Repeat("A", 115)},
			"an x5u that is no URL":    {"x5u": "%"},
			"an empty chain":           {"x5c": []string{}},
			"null members":             {"alg": nil, "use": nil, "x5t": nil},
			"another algorithm":        {"alg": "RS512"},
			"an unknown algorithm":     {"alg": "SHA256withRSA"},
			"key_ops":                  {"key_ops": []string{"verify"}},
			"a private part in a file": {"d": raw.EncodeToString(newRSA().D.Bytes())},
		},
		jose.ES256: {
			"a short coordinate": {"x": raw.EncodeToString(x[1:])},
			"a long coordinate":  {"x": standard.EncodeToString(append([]byte{0}, x...))},
		},
		jose.EdDSA: {"a padded point": {"x": padded.EncodeToString(ed.Public().(ed25519.PublicKey))}},
	} {
		key := keys[algorithm]
		token := must(parseToken(sign(t, jose.JSONWebKey{Key: key, KeyID: "odd"}, algorithm, claimsOf(nil))))
		for name, changes := range cases {
			cache := jwksCacheOf(jwksOf(entryOf(t, key, changes)), false, zerolog.Nop())
			if err := cache.renew(t.Context()); err != nil {
				t.Errorf("%s: %v", name, err)
			} else if err := cache.verify(token.signed); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestADroppedKeyIsNamedOnceWithItsReason(t *testing.T) {
	ec, ed := newEC(t, elliptic.P256()), newEd(t)
	good := entryOf(t, ed, members{"kid": "good"})
	token := must(parseToken(sign(t, jose.JSONWebKey{Key: ec, KeyID: "odd"}, jose.ES256, claimsOf(nil))))
	for reason, entry := range map[string]members{
		"not for signatures":     entryOf(t, ec, members{"use": "enc"}),
		"key_ops":                entryOf(t, ec, members{"key_ops": []string{"encrypt"}}),
		"symmetric":              {"kid": "odd", "kty": "oct", "k": "hush"},
		"private part":           entryOf(t, ec, members{"d": "hush"}),
		"a different key":        entryOf(t, ec, members{"x5c": chainOf(ed)}),
		"no point of P-256":      entryOf(t, ec, members{"y": "AQAB"}),
		"too large":              entryOf(t, ec, members{"y": strings.Repeat("B", 48)}),
		"secp256k1":              entryOf(t, ec, members{"crv": "secp256k1"}),
		"Ed448":                  entryOf(t, ed, members{"crv": "Ed448"}),
		"point (x)":              entryOf(t, ed, members{"x": "AQAB"}),
		"modulus (n)":            entryOf(t, newRSA(), members{"n": "?"}),
		"17 bits":                entryOf(t, newRSA(), members{"n": "AQAB"}),
		"exponent (e)":           entryOf(t, newRSA(), members{"e": "AQ"}),
		"member e has the wrong": entryOf(t, newRSA(), members{"e": 65537}),
	} {
		var log bytes.Buffer
		cache := jwksCacheOf(jwksOf(entry, good), true, zerolog.New(&log))
		for range 2 {
			if err := cache.renew(t.Context()); err != nil {
				t.Fatalf("%s: %v", reason, err)
			}
		}
		text := log.String()
		if strings.Count(text, `"kid":"odd"`) != 1 || !strings.Contains(text, reason) || strings.Contains(text, "hush") {
			t.Errorf("%s: the log is %s", reason, text)
		}
		if err := cache.verify(token.signed); err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%s: a token of that key gets %v", reason, err)
		}
		if _, err := parseKeys(jwksOf(entry), true); err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%s: as the only key it gets %v", reason, err)
		}
	}
}

func TestAJWKSFileMayHaveAByteOrderMark(t *testing.T) {
	jwks, name := jwksOf(entryOf(t, newEd(t), nil)), filepath.Join(t.TempDir(), "keys.json")
	utf16 := must(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes(jwks))
	for _, content := range [][]byte{append([]byte("\ufeff"), jwks...), utf16} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := CheckKeys(name, ""); err != nil {
			t.Errorf("a file that begins with %x: %v", content[:3], err)
		}
	}
}
