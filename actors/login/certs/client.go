package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/keystore"
	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

// ErrUntrustedServer is wrapped by the error of a connection to a server that Client does not trust.
var ErrUntrustedServer = errors.New("the server cannot be trusted")

// TrustFile is a PEM file of CAs, or a trust store with its password.
type TrustFile struct{ Path, Password string }

// Client returns the TLS configuration for a program that has the server's own certificate files, such as
// the CLI on the server's machine. The files are read at each handshake.
//
// The server is trusted if it presents the certificate in files.Cert, whatever its issuer, names and dates
// are. It is also trusted if its certificate is signed by a CA from files, moreCAs or the system, and is
// valid for host or for a name of the certificate in files.Cert. Those names count because commands connect
// to 127.0.0.1, which certificates rarely name.
//
// If the server requests a client certificate, the client presents files.Cert, provided that the server
// accepts its CA.
func Client(files Files, host string, moreCAs ...TrustFile) *tls.Config {
	c := client{files, host, append([]TrustFile{{files.CA, files.CAPassword}}, moreCAs...)}
	config := tlspolicy.New()
	config.InsecureSkipVerify = true // verify does it, with more ways to be trusted
	config.ServerName, config.VerifyConnection, config.GetClientCertificate = host, c.verify, c.clientCertificate
	return config
}

type client struct {
	files Files
	host  string
	cas   []TrustFile // Those without a path are skipped.
}

func (c client) verify(state tls.ConnectionState) error {
	presented := state.PeerCertificates[0] // package tls refuses a server without one
	own, ownErr := certificatesOf(c.files.Cert, func(file pemfile.File) (pemfile.File, error) {
		return keystore.Certificates(file, c.files.Password)
	})
	if len(own) > 0 && slices.ContainsFunc(own, presented.Equal) {
		return nil
	}
	var authorities []*x509.Certificate
	readErrors := []error{ownErr}
	for _, ca := range c.cas {
		found, err := certificatesOf(ca.Path, func(file pemfile.File) (pemfile.File, error) {
			return keystore.Trusted(file, ca.Password)
		})
		authorities, readErrors = append(authorities, found...), append(readErrors, err)
	}
	if err := c.verifyChain(state.PeerCertificates, append(authorities, own...)); err != nil {
		for _, unread := range readErrors {
			if unread != nil {
				err = fmt.Errorf("%w; also, %w", err, unread)
			}
		}
		return fmt.Errorf("%w: it shows a certificate (%s) that is not the one in %s, and %w",
			ErrUntrustedServer, pemfile.Describe(presented), c.files.Cert, err)
	}
	if c.isFor(presented, own) {
		return nil
	}
	return fmt.Errorf("%w: it shows a certificate for %s, not for %s", ErrUntrustedServer,
		strings.Join(namesOf(presented), ", "), c.host)
}

func (c client) verifyChain(presented, trusted []*x509.Certificate) error {
	roots := pemfile.SystemPool()
	for _, one := range trusted {
		roots.AddCert(one)
	}
	_, err := presented[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: poolOf(presented[1:])})
	return err
}

// isFor reports whether a certificate is for the host or for the server whose certificates are in the file.
func (c client) isFor(presented *x509.Certificate, own []*x509.Certificate) bool {
	names := []string{c.host}
	for _, one := range own {
		names = append(names, namesOf(one)...)
	}
	return slices.ContainsFunc(names, func(name string) bool {
		return presented.VerifyHostname(name) == nil
	})
}

func namesOf(one *x509.Certificate) []string {
	names := append([]string(nil), one.DNSNames...)
	for _, address := range one.IPAddresses {
		names = append(names, address.String())
	}
	return names
}

// clientCertificate returns the certificate to present, or an empty one to present none.
func (c client) clientCertificate(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
	pair, err := c.keyPair()
	if err != nil || !pemfile.ValidAt(pair.Leaf, time.Now()) || request.SupportsCertificate(&pair) != nil {
		return &tls.Certificate{}, nil
	}
	return &pair, nil
}

func (c client) keyPair() (tls.Certificate, error) {
	set, err := Files{
		Cert: c.files.Cert, Key: c.files.Key, Password: c.files.Password, KeyPassword: c.files.KeyPassword,
	}.read()
	if err == nil {
		set, err = set.decode()
	}
	if err != nil {
		return tls.Certificate{}, err
	}
	pair, err := pemfile.ParseKeyPair(set.cert, set.key, time.Now())
	if err != nil {
		return tls.Certificate{}, err
	}
	return pair.TLS(), nil
}

func certificatesOf(
	path string, toPEM func(pemfile.File) (pemfile.File, error),
) ([]*x509.Certificate, error) {
	if path == "" {
		return nil, nil
	}
	read, err := pemfile.ReadRegular(path)
	if err == nil {
		read, err = toPEM(read)
	}
	if err != nil {
		return nil, err
	}
	bundle, err := read.Bundle(pemfile.Servers)
	return bundle.CAs, err
}
