package certs

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

// credentials are the parsed and checked files of a listener. They are immutable.
type credentials struct {
	files   fileSet
	loaded  time.Time
	all     []*x509.Certificate // of the certificate file and the CA file
	chain   []*x509.Certificate // what is presented, the leaf first
	cas     pemfile.Bundle
	config  *tls.Config
	defects []defect
}

// load parses and checks the files. An error means that no handshake is possible with them.
func load(set fileSet, options *Options, now time.Time) (*credentials, error) {
	decoded, err := set.decode()
	if err != nil {
		return nil, err
	}
	pair, err := pemfile.ParseKeyPair(decoded.cert, decoded.key, now)
	if err != nil {
		return nil, err
	}
	c := &credentials{files: set, loaded: now, config: tlspolicy.New()}
	// A resumed session skips the check of the client's certificate, though the authorities may have changed.
	c.config.ClientAuth, c.config.SessionTicketsDisabled = set.auth, set.auth != tls.NoClientCert
	// Small initial records only help browsers to render sooner, and each costs as much as a large record.
	c.config.DynamicRecordSizingDisabled = true
	c.config.MinVersion = max(c.config.MinVersion, options.MinVersion)
	if c.all, err = decoded.cert.Certificates(); err != nil {
		return nil, err
	}
	if set.ca.Path != "" {
		if err := c.loadCAs(decoded.ca, options.Peer); err != nil {
			return nil, fmt.Errorf("authorities: %w", err)
		}
	}
	pair.Chain = c.withoutDispensable(pair.Chain, options.Peer)
	c.chain, c.config.Certificates = pair.Chain, []tls.Certificate{pair.TLS()}
	return c, c.check(options)
}

func (c *credentials) loadCAs(file pemfile.File, peer bool) (err error) {
	if err := file.Complete(); err != nil {
		return err
	}
	if c.cas, err = file.Bundle(pemfile.Clients); err != nil {
		return err
	}
	c.config.ClientCAs, c.all = poolOf(c.cas.CAs), append(c.all, c.cas.CAs...)
	if !peer {
		return nil
	}
	servers, err := file.Bundle(pemfile.Servers)
	c.config.MinVersion, c.config.RootCAs = tls.VersionTLS13, poolOf(servers.CAs)
	return err
}

// withoutDispensable removes the expired issuers of a chain if the rest leads to a trusted root without them.
// Public CAs have handed out such chains, with an expired cross-signature at the end.
func (c *credentials) withoutDispensable(chain []*x509.Certificate, peer bool) []*x509.Certificate {
	valid := slices.DeleteFunc(slices.Clone(chain), func(one *x509.Certificate) bool {
		return one != chain[0] && !pemfile.ValidAt(one, c.loaded)
	})
	if len(valid) == len(chain) {
		return chain
	}
	roots := c.config.RootCAs
	if !peer {
		roots = pemfile.SystemPool()
		for _, one := range c.all {
			if pemfile.Signed(one, one) {
				roots.AddCert(one)
			}
		}
	}
	options := x509.VerifyOptions{Roots: roots, Intermediates: poolOf(valid), CurrentTime: c.loaded}
	if _, err := chain[0].Verify(options); err != nil {
		return chain
	}
	return valid
}

// outdated reports whether a certificate has expired or become valid since the files were loaded.
func (c *credentials) outdated(now time.Time) bool {
	return slices.ContainsFunc(c.all, func(one *x509.Certificate) bool {
		return pemfile.ValidAt(one, now) != pemfile.ValidAt(one, c.loaded)
	})
}

func poolOf(certificates []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, one := range certificates {
		pool.AddCert(one)
	}
	return pool
}
