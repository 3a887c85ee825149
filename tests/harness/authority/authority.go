package authority

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Authority signs certificates.
type Authority struct {
	t    testing.TB
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// Wish specifies a certificate to issue. The zero value is a client certificate without a name.
type Wish struct {
	Subject    pkix.Name
	RawSubject []byte // an encoded name, instead of Subject
	Hosts      []string
	Begin, End time.Time          // zero: an hour ago, and in a year
	Key        *ecdsa.PrivateKey  // nil: a new one
	Authority  bool               // it may sign others: see Below
	Usages     []x509.ExtKeyUsage // nil: for servers and clients
}

// Pair is a certificate with its key, both in PEM.
type Pair struct {
	Cert, Key []byte
	Signer    *ecdsa.PrivateKey
}

// New creates a self-signed root CA.
func New(t testing.TB, name string) *Authority {
	t.Helper()
	key := newKey(t)
	template := template(Wish{Subject: pkix.Name{CommonName: name}, Authority: true})
	return &Authority{t: t, key: key, cert: sign(t, template, template, key, key)}
}

// Below creates an intermediate CA that this CA has signed.
func (a *Authority) Below(name string) *Authority {
	a.t.Helper()
	key := newKey(a.t)
	template := template(Wish{Subject: pkix.Name{CommonName: name}, Authority: true})
	return &Authority{t: a.t, key: key, cert: sign(a.t, template, a.cert, key, a.key)}
}

// Reissue signs another certificate for the name and the key of an authority, which may be this one.
func (a *Authority) Reissue(other *Authority, wish Wish) *Authority {
	a.t.Helper()
	wish.RawSubject, wish.Authority = other.cert.RawSubject, true
	return &Authority{t: a.t, key: other.key, cert: sign(a.t, template(wish), a.cert, other.key, a.key)}
}

// Issue makes a certificate for a server or a client.
func (a *Authority) Issue(wish Wish) Pair {
	a.t.Helper()
	key := wish.Key
	if key == nil {
		key = newKey(a.t)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		a.t.Fatal(err)
	}
	signed := sign(a.t, template(wish), a.cert, key, a.key)
	return Pair{
		Cert:   pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed.Raw}),
		Key:    pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}),
		Signer: key,
	}
}

// SelfSigned makes a certificate that is signed with its own key.
func SelfSigned(t testing.TB, wish Wish) Pair {
	t.Helper()
	wish.Key = newKey(t)
	return (&Authority{t: t, key: wish.Key, cert: template(wish)}).Issue(wish)
}

// PEM returns the certificate of the authority.
func (a *Authority) PEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.cert.Raw})
}

// Revoke returns a revocation list in PEM with the first certificate of each PEM text. It is due in a day.
func (a *Authority) Revoke(certificates ...[]byte) []byte {
	a.t.Helper()
	now := time.Now()
	list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: now, NextUpdate: now.Add(24 * time.Hour)}
	for _, text := range certificates {
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries,
			x509.RevocationListEntry{SerialNumber: certificatesIn(a.t, text)[0].SerialNumber, RevocationTime: now})
	}
	der := encoded(a.t)(x509.CreateRevocationList(rand.Reader, list, a.cert, a.key))
	return pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der})
}

// Pool returns a certificate pool that trusts the CA.
func (a *Authority) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(a.cert)
	return pool
}

// Write writes DIR/NAME.pem and DIR/NAME.key.
func (p Pair) Write(t testing.TB, dir, name string) (cert, key string) {
	t.Helper()
	return File(t, dir, name+".pem", p.Cert), File(t, dir, name+".key", p.Key)
}

// TLS returns the pair as package tls wants it.
func (p Pair) TLS(t testing.TB) tls.Certificate {
	t.Helper()
	pair, err := tls.X509KeyPair(p.Cert, p.Key)
	if err != nil {
		t.Fatal(err)
	}
	return pair
}

// File writes a file that only its owner may read, and returns its path.
func File(t testing.TB, dir, name string, text []byte) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func template(wish Wish) *x509.Certificate {
	made := &x509.Certificate{
		Subject: wish.Subject, RawSubject: wish.RawSubject, NotBefore: wish.Begin, NotAfter: wish.End,
		BasicConstraintsValid: true, IsCA: wish.Authority, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
	}
	if wish.Authority {
		made.KeyUsage, made.ExtKeyUsage = x509.KeyUsageCertSign|x509.KeyUsageCRLSign, nil
	}
	if wish.Usages != nil {
		made.ExtKeyUsage = wish.Usages
	}
	if made.NotBefore.IsZero() {
		made.NotBefore = time.Now().Add(-time.Hour)
	}
	if made.NotAfter.IsZero() {
		made.NotAfter = time.Now().AddDate(1, 0, 0)
	}
	for _, host := range wish.Hosts {
		if ip := net.ParseIP(host); ip != nil {
			made.IPAddresses = append(made.IPAddresses, ip)
		} else {
			made.DNSNames = append(made.DNSNames, host)
		}
	}
	return made
}

func sign(t testing.TB, made, parent *x509.Certificate, key, signer *ecdsa.PrivateKey) *x509.Certificate {
	t.Helper()
	der, err := x509.CreateCertificate(rand.Reader, made, parent, &key.PublicKey, signer)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}
