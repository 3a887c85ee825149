package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// defect is a reason for which clients or peers may refuse a certificate, or be refused.
type defect struct {
	kind     defectKind
	severity severity
	err      error
}

type defectKind int

const (
	leafDates defectKind = iota
	issuerDates
	caDates
	wrongUsage
	missingName
	brokenChain
	unknownCA
	notOwnClient
)

// severity says what a defect means at the start, when there are no earlier files to keep.
type severity int

const (
	warning       severity = iota // The clients may be configured to accept the certificate.
	likelyProblem                 // Only unusual clients or peers accept it; see Options.Strict.
	problem                       // The listener is of no use, but the rest of the node is.
	fatal                         // The node does not start.
)

func (c *credentials) add(kind defectKind, level severity, err error) {
	if err != nil {
		c.defects = append(c.defects, defect{kind, level, err})
	}
}

func (c *credentials) has(kind defectKind) bool {
	return slices.ContainsFunc(c.defects, func(d defect) bool { return d.kind == kind })
}

// startError returns the first fatal defect, or nil.
func (c *credentials) startError() error {
	for _, d := range c.defects {
		if d.severity == fatal {
			return d.err
		}
	}
	return nil
}

// check finds the defects. The common ones are looked for one by one, since a handshake reports only the
// first one, and not in which file it is. The handshake then finds all others.
func (c *credentials) check(options *Options) error {
	dates, usage, name, chain := problem, likelyProblem, warning, warning
	switch {
	case options.HasPeers: // The other nodes may know this one by a host that its own settings lack.
		dates, usage, name, chain = fatal, fatal, likelyProblem, fatal
	case options.Peer: // The node may be alone, and then serves without any link.
		chain = likelyProblem
	}
	c.add(leafDates, dates, dateError(c.chain[0], c.files.cert.Path, c.loaded))
	for _, issuer := range c.chain[1:] {
		c.add(issuerDates, dates, dateError(issuer, c.files.cert.Path, c.loaded))
	}
	if c.files.auth != tls.NoClientCert {
		c.add(caDates, dates, noValidCA(c.cas.CAs, c.files.ca.Path, c.loaded))
	}
	c.add(wrongUsage, usage, c.usageError(options.Peer))
	explained := len(c.defects) > 0
	c.add(missingName, name, c.nameError(options.Hosts))
	if options.OwnClient && c.files.auth == tls.RequireAndVerifyClientCert && !explained {
		if err := c.verifyClient(c.chain); err != nil {
			c.add(notOwnClient, warning, fmt.Errorf("commands and probes cannot present %s: %w", c.describe(), err))
		}
	}

	server, client := c.trialConfigs(options)
	serverErr, clientErr := handshake(server, client)
	switch {
	case serverErr != nil && isRemote(clientErr):
		return c.handshakeError(serverErr, options.Peer)
	case explained:
	case options.Peer && isUnknownCA(clientErr): // The CA files of the other nodes may have the CA.
		c.add(unknownCA, likelyProblem, c.handshakeError(clientErr, options.Peer))
	case clientErr != nil:
		c.add(brokenChain, chain, c.handshakeError(clientErr, options.Peer))
	case serverErr != nil:
		c.add(brokenChain, chain, c.handshakeError(serverErr, options.Peer))
	}
	return nil
}

// mayReplace returns an error if changed files have a defect that the files in use do not have. A defect of
// both is no reason to refuse a renewal, since the certificate in use would then expire.
func (c *credentials) mayReplace(current *credentials, options *Options) error {
	broken := current.has(leafDates) || current.has(issuerDates) || current.has(caDates)
	for _, d := range c.defects {
		// Wrong dates end a verification early, so the CA of the files in use may be unknown too.
		tolerable := broken && (d.severity == warning || d.kind == unknownCA)
		if !current.has(d.kind) && !tolerable {
			return d.err
		}
	}
	if options.Peer || broken {
		return nil
	}
	for _, host := range options.KeepHosts {
		if current.chain[0].VerifyHostname(host) == nil && c.chain[0].VerifyHostname(host) != nil {
			return fmt.Errorf("%s does not name the host %s, as the one in use does; add the name, or restart "+
				"the node to drop it", c.describe(), host)
		}
	}
	// The roots of clients are unknown, so only the chain in use can show that an intermediate is missing. The
	// certificates above the issuer are not compared, since CAs do drop cross-signatures from their chains.
	if len(c.chain) == 1 && len(current.chain) > 1 {
		if issuer := current.chain[1]; pemfile.Signed(issuer, c.chain[0]) && !pemfile.Signed(issuer, issuer) {
			return fmt.Errorf("%s lacks the intermediate certificate (%s) that clients get now; append it",
				c.files.cert.Path, pemfile.Describe(issuer))
		}
	}
	return nil
}

// verifyClient returns an error unless the CA file accepts a chain as that of a client.
func (c *credentials) verifyClient(chain []*x509.Certificate) error {
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: c.config.ClientCAs, Intermediates: poolOf(chain[1:]),
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	return err
}

func dateError(one *x509.Certificate, path string, now time.Time) error {
	switch {
	case now.After(one.NotAfter):
		return fmt.Errorf("%s has expired on %s; renew it", describe(one, path), day(one.NotAfter))
	case now.Before(one.NotBefore):
		return fmt.Errorf("%s is valid only from %s on; is the clock of this machine right?",
			describe(one, path), day(one.NotBefore))
	}
	return nil
}

// noValidCA returns an error if none of the CAs, of which there is at least one, is valid.
func noValidCA(cas []*x509.Certificate, path string, now time.Time) error {
	if slices.ContainsFunc(cas, func(ca *x509.Certificate) bool { return pemfile.ValidAt(ca, now) }) {
		return nil
	}
	return dateError(slices.MaxFunc(cas, byExpiry), path, now)
}

func (c *credentials) usageError(peer bool) error {
	switch leaf := c.chain[0]; {
	case !pemfile.Permits(leaf, x509.ExtKeyUsageServerAuth):
		return fmt.Errorf("%s is not for servers: it lacks the extended key usage serverAuth", c.describe())
	case peer && !pemfile.Permits(leaf, x509.ExtKeyUsageClientAuth):
		return fmt.Errorf("%s is for servers only: nodes also connect to each other as clients, so it needs "+
			"the extended key usage clientAuth too", c.describe())
	}
	return nil
}

func (c *credentials) nameError(hosts []string) error {
	if len(hosts) == 0 || namesAny(c.chain[0], hosts) {
		return nil
	}
	has := "it has no subject alternative names"
	if names := namesOf(c.chain[0]); slices.Contains(names, hosts[0]) {
		has = "it has that address as a DNS name; issue it with IP:" + hosts[0]
	} else if len(names) > 0 {
		has = "it is for " + strings.Join(names, ", ")
	}
	return fmt.Errorf("%s does not name the advertised host %s: %s", c.describe(), hosts[0], has)
}

func namesAny(one *x509.Certificate, hosts []string) bool {
	return slices.ContainsFunc(hosts, func(host string) bool { return one.VerifyHostname(host) == nil })
}

func (c *credentials) handshakeError(err error, peer bool) error {
	remedy := ""
	if peer && isUnknownCA(err) {
		remedy = fmt.Sprintf("; %s needs its CA on every node, and %s the intermediate certificates",
			c.files.ca.Path, c.files.cert.Path)
	} else if strings.Contains(err.Error(), "negative serial number") {
		remedy = "; a program that embeds the broker needs the line godebug x509negativeserial=1 in its go.mod"
	}
	return fmt.Errorf("%s fails a trial handshake: %w%s", c.describe(), err, remedy)
}

func isUnknownCA(err error) bool {
	_, is := errors.AsType[x509.UnknownAuthorityError](err)
	return is
}

func (c *credentials) describe() string { return describe(c.chain[0], c.files.cert.Path) }

func describe(one *x509.Certificate, path string) string {
	kind := "certificate"
	if one.IsCA && len(namesOf(one)) == 0 {
		kind = "CA certificate"
	}
	return fmt.Sprintf("the %s in %s (%s)", kind, path, pemfile.Describe(one))
}

func day(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
