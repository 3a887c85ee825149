package authority

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"testing"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

// StoreFormats are the formats that KeyStore and TrustStore take, by Java's names.
var StoreFormats = []string{"JKS", "PKCS12"}

// KeyStore returns the pair as a key store. Only JKS has a password of its own for the key.
func (p Pair) KeyStore(t testing.TB, format, password, keyPassword string) []byte {
	t.Helper()
	chain := certificatesIn(t, p.Cert)
	if format == "PKCS12" {
		return encoded(t)(pkcs12.LegacyDES.Encode(p.Signer, chain[0], chain[1:], password))
	}
	store := keystore.New()
	entry := keystore.PrivateKeyEntry{PrivateKey: encoded(t)(x509.MarshalPKCS8PrivateKey(p.Signer))}
	for _, certificate := range chain {
		entry.CertificateChain = append(entry.CertificateChain, jksCertificate(certificate))
	}
	if err := store.SetPrivateKeyEntry("key", entry, []byte(keyPassword)); err != nil {
		t.Fatal(err)
	}
	return encodeJKS(t, store, password)
}

// TrustStore returns the CA as a trust store.
func (a *Authority) TrustStore(t testing.TB, format, password string) []byte {
	t.Helper()
	certificates := certificatesIn(t, a.PEM())
	if format == "PKCS12" {
		return encoded(t)(pkcs12.LegacyDES.EncodeTrustStore(certificates, password))
	}
	store := keystore.New()
	for i, certificate := range certificates {
		entry := keystore.TrustedCertificateEntry{Certificate: jksCertificate(certificate)}
		if err := store.SetTrustedCertificateEntry(fmt.Sprint("ca", i), entry); err != nil {
			t.Fatal(err)
		}
	}
	return encodeJKS(t, store, password)
}

func jksCertificate(certificate *x509.Certificate) keystore.Certificate {
	return keystore.Certificate{Type: "X509", Content: certificate.Raw}
}

func encodeJKS(t testing.TB, store keystore.KeyStore, password string) []byte {
	var content bytes.Buffer
	if err := store.Store(&content, []byte(password)); err != nil {
		t.Fatal(err)
	}
	return content.Bytes()
}

func certificatesIn(t testing.TB, text []byte) (certificates []*x509.Certificate) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		certificates = append(certificates, certificate)
	}
	return certificates
}

// encoded returns a function that takes the results of an encoder, and fails the test for its error.
func encoded(t testing.TB) func([]byte, error) []byte {
	return func(content []byte, err error) []byte {
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
}
