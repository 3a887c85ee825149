package keystore_test

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/chronik-go/chronik/internal/keystore"
	"github.com/chronik-go/chronik/internal/pemfile"
)

func TestACAThatCannotBeParsedIsSkippedAndReported(t *testing.T) {
	for _, name := range []string{"odd-ca.p12", "odd-ca.jks"} {
		file, err := keystore.Trusted(read(t, name), "hush-store")
		if err != nil {
			t.Fatal(err)
		}
		bundle, err := file.Bundle(pemfile.Clients)
		var names []string
		for _, ca := range bundle.CAs {
			names = append(names, ca.Subject.CommonName)
		}
		if slices.Sort(names); err != nil || strings.Join(names, " ") != "clients node" || len(bundle.Skipped) != 1 {
			t.Errorf("%s: got %v, skipped %v, %v", name, names, bundle.Skipped, err)
		}
	}
}

func TestACertificateWithoutTheAttributeIsNotTrusted(t *testing.T) {
	for _, convert := range []func(pemfile.File, string) (pemfile.File, error){keystore.Trusted, keystore.ServerCAs} {
		_, err := convert(read(t, "unmarked.p12"), "hush-store")
		if err == nil || !strings.Contains(err.Error(), "keytool -importcert") {
			t.Errorf("got %v", err)
		}
	}
}

func TestAKeyMayHaveAPasswordOfItsOwn(t *testing.T) {
	if _, err := keystore.Keys(read(t, "key-password.p12"), keystore.Passwords{Key: "hush-store"}); err != nil {
		t.Error(err)
	}
}

func TestTooManyIterationsAreRefused(t *testing.T) {
	for _, name := range []string{"slow-mac.p12", "slow-certificates.p12", "slow-key.p12", "slow-key.pem"} {
		_, err := keystore.Keys(read(t, name), keystore.Passwords{Store: "hush-store"})
		if err == nil || !strings.Contains(err.Error(), "5000001 iterations") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAScryptKeyThatNeedsTooMuchMemoryIsRefused(t *testing.T) {
	const usual, large = "\x02\x02\x40\x00\x02\x01\x08", "\x02\x02\x40\x00\x02\x01\x7f" // These are N and r.
	der := bytes.Replace(read(t, "scrypt.pem").EncryptedKeys()[0], []byte(usual), []byte(large), 1)
	file := pemfile.File{Text: pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: der})}
	_, err := keystore.Keys(file, keystore.Passwords{Key: "hush-key"})
	if err == nil || !strings.Contains(err.Error(), "32 MiB") {
		t.Errorf("got %v", err)
	}
}

func TestStoresOfAnotherImplementationAreRead(t *testing.T) {
	key, leaf, issuers, err := pkcs12.DecodeChain(read(t, "openssl.p12").Text, "hush-store")
	if err != nil {
		t.Fatal(err)
	}
	for name, encoder := range map[string]*pkcs12.Encoder{
		"RC2": pkcs12.LegacyRC2, "DES": pkcs12.LegacyDES, "PBES2": pkcs12.Modern2023, "PBMAC1": pkcs12.Modern2026,
	} {
		for _, password := range []string{"", "hush-пароль", strings.Repeat("hush", 40)} {
			store, err := encoder.WithIterations(2).Encode(key, leaf, issuers, password)
			if err != nil {
				t.Fatal(err)
			}
			file, err := keystore.Keys(pemfile.File{Text: store}, keystore.Passwords{Store: password})
			if err == nil {
				_, err = pemfile.ParseKeyPair(file, file, time.Now())
			}
			if err != nil {
				t.Errorf("%s with the password %q: %v", name, password, err)
			}
			store[len(store)/2] ^= 1
			if _, err := keystore.Keys(pemfile.File{Text: store}, keystore.Passwords{Store: password}); err == nil {
				t.Errorf("%s with the password %q: a wrong MAC is accepted", name, password)
			}
		}
	}
}

// A store may be read while it is written, and one that lacks its end must not pass for one without a MAC.
func TestEveryCutOfAPKCS12StoreIsRefused(t *testing.T) {
	whole := read(t, "plain-key.p12").Text
	for i := len("\x30\x82..\x02\x01\x03"); i < len(whole); i++ {
		if _, err := keystore.Trusted(pemfile.File{Text: whole[:i]}, "hush-store"); err == nil {
			t.Errorf("the first %d bytes are accepted", i)
		}
	}
}

func FuzzPKCS12(f *testing.F) {
	for _, name := range []string{"passwordless.p12", "plain-key.p12", "no-mac.p12", "rc2-128.p12"} {
		f.Add(read(f, name).Text)
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		file, err := keystore.Trusted(pemfile.File{Text: content}, "hush-store")
		_, keyErr := keystore.Keys(pemfile.File{Text: content}, keystore.Passwords{Store: "hush-store"})
		if both := fmt.Sprint(err, keyErr); strings.Contains(both, "an encrypted entry is damaged") {
			t.Errorf("the parser has panicked: %s", both)
		}
		if err == nil && !bytes.Equal(file.Text, content) && bytes.Contains(file.Text, []byte("KEY-")) {
			t.Errorf("got %q", file.Text)
		}
	})
}
