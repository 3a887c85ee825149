package keystore_test

import (
	"bytes"
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/keystore"
	"github.com/chronik-go/chronik/internal/pemfile"
)

// read returns a file that testdata/make.sh has written.
func read(t testing.TB, name string) pemfile.File {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return pemfile.File{Path: name, Text: text}
}

var keyStores = map[string]keystore.Passwords{
	"keys.jks": {Store: "hush-störe", Key: "hush-këy"}, "keys.p12": {Store: "hush-store"},
	"openssl.p12": {Store: "hush-store", Key: "hush-unused"}, "encrypted.pem": {Store: "hush-key"},
	"ca-first.p12": {Store: "hush-store"}, "no-mac.p12": {Store: "hush-store"}, "legacy.p12": {Store: "hush-store"},
	"sha384.p12": {Store: "hush-store"}, "rc2-128.p12": {Store: "hush-störe"}, "plain-key.p12": {Store: "hush-store"},
	"odd-ca.p12": {Store: "hush-store"}, "odd-ca.jks": {Store: "hush-store"}, "scrypt.pem": {Key: "hush-key"},
	"legacy.pem": {Key: "hush-key"}, "des3.pem": {Store: "hush-key"},
}

func TestKeyStoresOfKeytoolAndOpenSSLAreRead(t *testing.T) {
	for name, passwords := range keyStores {
		file, err := keystore.Keys(read(t, name), passwords)
		if err != nil {
			t.Fatal(err)
		}
		if pair, err := pemfile.ParseKeyPair(file, file, time.Now()); err != nil || pair.Chain[0].Subject.CommonName != "node" {
			t.Errorf("%s: got %v, %v", name, pair.Chain, err)
		}
	}
}

func TestAnEncryptedKeyIsReadAsPeopleSaveIt(t *testing.T) {
	passwords, text := keystore.Passwords{Store: "hush-other", Key: "hush-key"}, string(read(t, "encrypted.pem").Text)
	inUTF16 := func(text string) string { return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00" }
	for _, saved := range []string{"\ufeff" + strings.ReplaceAll(text, "\n", "\r\n  "), inUTF16(text), text + "\x00"} {
		file, err := keystore.Keys(pemfile.File{Text: []byte(saved)}, passwords)
		if err == nil {
			_, err = pemfile.ParseKeyPair(file, file, time.Now())
		}
		if err != nil {
			t.Errorf("%.20q: %v", saved, err)
		}
	}
	certificate, _, _ := strings.Cut(text, "-----BEGIN ENCRYPTED")
	file, err := keystore.Keys(pemfile.File{Text: []byte(inUTF16(certificate))}, passwords)
	if found, _ := file.Certificates(); err != nil || len(found) == 0 {
		t.Errorf("the certificate beside an encrypted key is lost: %v", err)
	}
}

func FuzzEncryptedKey(f *testing.F) {
	for _, name := range []string{"encrypted.pem", "legacy.pem", "des3.pem"} {
		f.Add(read(f, name).EncryptedKeys()[0])
	}
	f.Fuzz(func(t *testing.T, der []byte) {
		file := pemfile.File{Text: pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: der})}
		_, err := keystore.Keys(file, keystore.Passwords{Store: "hush-key"})
		if err != nil && strings.Contains(err.Error(), "an encrypted entry is damaged") {
			t.Errorf("the parser has panicked: %v", err)
		}
	})
}

func TestATrustStoreTrustsWhatJavaDoes(t *testing.T) {
	for _, test := range []struct {
		name, password, want string
		convert              func(pemfile.File, string) (pemfile.File, error)
	}{
		{"trust.jks", "hush-store", "ca", keystore.Trusted},
		{"trust.jks", "", "ca", keystore.Trusted},
		{"trust.p12", "hush-store", "ca", keystore.Trusted},
		{"keys.jks", "hush-störe", "node", keystore.Trusted},
		{"keys.p12", "hush-store", "ca node", keystore.Trusted},
		{"openssl.p12", "hush-store", "node", keystore.Trusted},
		{"openssl.p12", "hush-store", "ca node", keystore.ServerCAs},
		{"keys.jks", "hush-störe", "ca node", keystore.Certificates},
		{"ca-first.p12", "hush-store", "clients node", keystore.Trusted},
		{"no-chain.p12", "hush-store", "ca node", keystore.Trusted},
		{"two-keys.p12", "hush-store", "node second", keystore.Trusted},
		{"legacy.p12", "hush-store", "clients node", keystore.Trusted},
		{"no-mac.p12", "hush-store", "clients node", keystore.Trusted},
		{"passwordless.p12", "", "ca", keystore.Trusted},
		{"passwordless.p12", "hush-unused", "ca", keystore.Trusted},
		{"plain-certificates.p12", "", "node", keystore.Trusted},
		{"odd-ca.p12", "hush-store", "ca clients node", keystore.Certificates},
	} {
		file, err := test.convert(read(t, test.name), test.password)
		if err != nil {
			t.Fatal(err)
		}
		certificates, err := file.Certificates()
		var names []string
		for _, certificate := range certificates {
			names = append(names, certificate.Subject.CommonName)
		}
		if slices.Sort(names); err != nil || strings.Join(names, " ") != test.want || bytes.Contains(file.Text, []byte("KEY-")) {
			t.Errorf("%s: got %v, %v, want %s and no key", test.name, names, err, test.want)
		}
	}
}

func TestAWrongPasswordIsNamedAndNotRepeated(t *testing.T) {
	check := func(file pemfile.File, err error) {
		t.Helper()
		if err == nil || !strings.HasPrefix(err.Error(), file.Path) || !strings.Contains(err.Error(), "missing or wrong") ||
			strings.Contains(err.Error(), "hush") {
			t.Errorf("%s: got %v", file.Path, err)
		}
	}
	for name := range keyStores {
		check(keystore.Keys(read(t, name), keystore.Passwords{Store: "hush-wrong"}))
	}
	check(keystore.Keys(read(t, "keys.jks"), keystore.Passwords{Store: "hush-störe"}))
	check(keystore.Keys(read(t, "keys.jks"), keystore.Passwords{Key: "hush-këy"}))
	check(keystore.Trusted(read(t, "trust.jks"), "hush-wrong"))
	check(keystore.Trusted(read(t, "trust.p12"), ""))
	check(keystore.Trusted(read(t, "no-mac.p12"), ""))
	check(keystore.Trusted(read(t, "plain-key.p12"), "hush-wrong"))
}

// A store may be read while it is written. A length of 4 GiB must not be allocated.
func TestEveryCutAndEveryWrongLengthOfAJKSStoreIsRefused(t *testing.T) {
	whole := read(t, "keys.jks").Text
	for i := 4; i < len(whole); i++ {
		if _, err := keystore.Trusted(pemfile.File{Text: whole[:i]}, ""); err == nil {
			t.Errorf("the first %d bytes are accepted", i)
		}
		damaged := bytes.Clone(whole)
		damaged[i] ^= 0xff
		if _, err := keystore.Keys(pemfile.File{Text: damaged}, keyStores["keys.jks"]); err == nil {
			t.Errorf("damage at byte %d is accepted", i)
		}
	}
}

func FuzzJKS(f *testing.F) {
	f.Add(read(f, "keys.jks").Text[4:])
	f.Add(read(f, "trust.jks").Text[4:])
	f.Fuzz(func(t *testing.T, rest []byte) {
		file, err := keystore.Trusted(pemfile.File{Text: append([]byte("\xfe\xed\xfe\xed"), rest...)}, "")
		if err == nil && !bytes.HasPrefix(file.Text, []byte("-----BEGIN CERTIFICATE")) {
			t.Errorf("got %q", file.Text)
		}
	})
}
