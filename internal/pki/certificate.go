package pki

import (
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"os"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// Kind says what the holder of a certificate can act as.
type Kind string

// The kinds of certificates.
const (
	CA     Kind = "CA"
	Node   Kind = "node" // It permits serverAuth.
	Client Kind = "client"
)

// Certificate describes a certificate in a file.
type Certificate struct {
	File      string    `json:"file"`
	KeyFile   string    `json:"key_file,omitempty"` // empty if the directory does not have the key
	Kind      Kind      `json:"kind"`
	Subject   string    `json:"subject"`
	Hosts     []string  `json:"hosts"`
	Issuer    string    `json:"issuer"`
	Serial    string    `json:"serial"` // hexadecimal
	SHA256    string    `json:"sha256"` // the fingerprint, hexadecimal
	NotBefore time.Time `json:"not_before"`
	NotAfter  time.Time `json:"not_after"`

	Written    bool `json:"written"`                // The operation has written the file for this certificate.
	EndsWithCA bool `json:"ends_with_ca,omitempty"` // A renewal by the same CA cannot extend it.
	Untrusted  bool `json:"untrusted,omitempty"`    // No CA in the directory's ca.pem has signed it.
	Revoked    bool `json:"revoked,omitempty"`
}

// Describe returns the certificates of any PEM file.
func Describe(path string) ([]Certificate, error) {
	file, err := pemfile.Read(path)
	if err != nil {
		return nil, err
	}
	found, err := file.Certificates()
	if err != nil {
		return nil, err
	}
	return each(found, func(one *x509.Certificate) (Certificate, error) { return summarize(one, path), nil })
}

// List returns the CAs, and then the other certificates of the directory by the names of their files.
func (d *Directory) List() ([]Certificate, error) {
	leaves, err := d.leaves()
	if err != nil {
		return nil, err
	}
	all := d.describeCAs(nil)
	for _, one := range leaves {
		all = append(all, d.describe(one, false))
	}
	return all, nil
}

// describeCAs marks one CA as written, or with nil none.
func (d *Directory) describeCAs(written *x509.Certificate) (all []Certificate) {
	for _, ca := range d.cas {
		one := summarize(ca, d.CAFile())
		one.KeyFile, one.Written = ifExists(d.caKeyFile(generation(ca))), ca == written
		all = append(all, one)
	}
	return all
}

func (d *Directory) describe(one leaf, written bool) Certificate {
	described, issuer := summarize(one.Certificate, one.path), d.issuerOf(one)
	described.KeyFile, described.Written = ifExists(one.keyFile()), written
	described.Untrusted, described.Revoked = issuer == nil, d.isRevoked(one)
	described.EndsWithCA = issuer != nil && !one.NotAfter.Before(issuer.NotAfter)
	return described
}

func summarize(one *x509.Certificate, path string) Certificate {
	return Certificate{
		File: path, Kind: kindOf(one), Subject: one.Subject.String(), Hosts: hostsOf(one),
		Issuer: one.Issuer.String(), Serial: one.SerialNumber.Text(16),
		SHA256: fmt.Sprintf("%x", sha256.Sum256(one.Raw)), NotBefore: one.NotBefore, NotAfter: one.NotAfter,
	}
}

func kindOf(one *x509.Certificate) Kind {
	switch {
	case one.IsCA:
		return CA
	case pemfile.Permits(one, x509.ExtKeyUsageServerAuth):
		return Node
	}
	return Client
}

func hostsOf(one *x509.Certificate) []string {
	hosts := append([]string{}, one.DNSNames...)
	for _, address := range one.IPAddresses {
		hosts = append(hosts, address.String())
	}
	return hosts
}

// ifExists returns the path of a file, or "" if there is no such file.
func ifExists(path string) string {
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}
