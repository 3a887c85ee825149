package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// ErrStranger is wrapped by the error of a connection to a server that Client does not trust.
var ErrStranger = errors.New("the server cannot be trusted")

// Client returns the configuration for a program that connects to a server of which it has the same files,
// such as a command on the server's own machine. The server is trusted when
//
//   - its certificate is the one in the file, whoever signed it, and whatever names and age it has;
//   - or an authority signed it that is in the files, in the files moreCAs or that the machine trusts, and it
//     is for the host, or for a name that the certificate in the file is for too: commands connect to
//     127.0.0.1, which is in none.
//
// To a server that wants a certificate it shows the one in the file, if that is of an authority that the
// server names. The files are read when they are needed.
func Client(files Files, host string, moreCAs ...string) *tls.Config {
	c := client{files, host, append([]string{files.CA}, moreCAs...)}
	return &tls.Config{
		MinVersion: tls.VersionTLS12, ServerName: host,
		InsecureSkipVerify:   true, // verify does it, with more ways to be trusted
		VerifyConnection:     c.verify,
		GetClientCertificate: c.introduce,
	}
}

type client struct {
	files Files
	host  string
	cas   []string // The paths of all CA files. Empty ones are skipped.
}

func (c client) verify(state tls.ConnectionState) error {
	shown := state.PeerCertificates[0] // package tls refuses a server without one
	own, ownErr := certificatesOf(c.files.Cert)
	if len(own) > 0 && isIn(shown, own) {
		return nil
	}
	var authorities []*x509.Certificate
	readErrors := []error{ownErr}
	for _, path := range c.cas {
		found, err := certificatesOf(path)
		authorities, readErrors = append(authorities, found...), append(readErrors, err)
	}
	if err := c.verifyChain(state.PeerCertificates, append(authorities, own...)); err != nil {
		for _, unread := range readErrors {
			if unread != nil {
				err = fmt.Errorf("%w; also, %w", err, unread)
			}
		}
		return fmt.Errorf("%w: it shows a certificate (%s) that is not the one in %s, and %w",
			ErrStranger, pemfile.Describe(shown), c.files.Cert, err)
	}
	if c.isFor(shown, own) {
		return nil
	}
	return fmt.Errorf("%w: it shows a certificate for %s, not for %s", ErrStranger,
		strings.Join(namesOf(shown), ", "), c.host)
}

func (c client) verifyChain(shown, trusted []*x509.Certificate) error {
	roots := pemfile.SystemPool()
	for _, one := range trusted {
		roots.AddCert(one)
	}
	_, err := shown[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: poolOf(shown[1:])})
	return err
}

// isFor tells whether a certificate is for the host or for the server whose certificates are in the file.
func (c client) isFor(shown *x509.Certificate, own []*x509.Certificate) bool {
	names := []string{c.host}
	for _, one := range own {
		names = append(names, namesOf(one)...)
	}
	for _, name := range names {
		if shown.VerifyHostname(name) == nil {
			return true
		}
	}
	return false
}

func namesOf(one *x509.Certificate) []string {
	names := append([]string(nil), one.DNSNames...)
	for _, address := range one.IPAddresses {
		names = append(names, address.String())
	}
	return names
}

// introduce returns the certificate to show; an empty one shows none.
func (c client) introduce(wish *tls.CertificateRequestInfo) (*tls.Certificate, error) {
	pair, err := pemfile.LoadKeyPair(c.files.Cert, c.files.Key)
	if err != nil || !pemfile.ValidAt(pair.Leaf, time.Now()) || wish.SupportsCertificate(&pair) != nil {
		return &tls.Certificate{}, nil
	}
	return &pair, nil
}

func certificatesOf(path string) ([]*x509.Certificate, error) {
	if path == "" {
		return nil, nil
	}
	read, err := pemfile.ReadRegular(path)
	if err != nil {
		return nil, err
	}
	bundle, err := read.Bundle(pemfile.Servers)
	return bundle.CAs, err
}

func isIn(one *x509.Certificate, list []*x509.Certificate) bool {
	for _, other := range list {
		if one.Equal(other) {
			return true
		}
	}
	return false
}
