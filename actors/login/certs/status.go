package certs

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// A certificate expires soon in its last two weeks. With a short lifetime it does so in the last sixth of
// that, since automatic renewal usually comes when a third is left.
const (
	warnBefore         = 14 * 24 * time.Hour
	warnPartOfLifetime = 6
)

// Status describes the files that are in use. Its slices are read only.
type Status struct {
	Expiries []Expiry
	Problems []string // Connections fail, or will fail after a restart.
	Warnings []string
	Refused  string // why changed files are not in use; empty if there are none
}

// Expiry is the certificate that expires first among those that are in use of one file.
type Expiry struct {
	Name    string // of the listener, with ":ca" for its CA file; or of the setting, such as "oauth.ca"
	File    string
	Subject string
	Ends    time.Time
}

// status describes the credentials of a listener that was opened at a time.
func (c *credentials) status(options *Options, opened, now time.Time) (s Status) {
	for _, d := range c.defects {
		if d.severity == warning || d.severity == likelyProblem && !options.Strict {
			s.Warnings = append(s.Warnings, d.err.Error())
		} else {
			s.Problems = append(s.Problems, d.err.Error())
		}
	}
	validity := lifetime(c.chain[0])
	s.addExpiry(options.Listener, c.files.cert.Path, c.chain, validity, now)
	if c.files.auth != tls.NoClientCert {
		s.addCAs(options.Listener+":ca", c.files.ca.Path, c.cas, c.chain, validity, opened, now)
	}
	return s
}

// addExpiry notes when the certificates of a file expire. An issuer is announced at least as early as a leaf
// with the lifetime leafLifetime would be.
func (s *Status) addExpiry(
	name, path string, all []*x509.Certificate, leafLifetime time.Duration, now time.Time,
) {
	first := slices.MinFunc(all, byExpiry)
	s.Expiries = append(s.Expiries, Expiry{name, path, pemfile.Describe(first), first.NotAfter})
	for _, one := range all {
		left := one.NotAfter.Sub(now)
		if left >= 0 && left <= min(warnBefore, max(leafLifetime, lifetime(one))/warnPartOfLifetime) {
			s.Warnings = append(s.Warnings, fmt.Sprintf("%s expires soon, on %s; put a new one into the file",
				describe(one, path), day(one.NotAfter)))
		}
	}
}

// addCAs describes a CA file. A CA does not count if the file has its successor. While others are valid, an
// expired CA is only a warning, since most CAs of a large bundle are unused. The exception is a CA that the
// node's own chain loses while it runs. A CA that had expired before the file was opened is also left out of
// the metric, where it would hide the next expiry for ever.
func (s *Status) addCAs(
	name, path string, bundle pemfile.Bundle, own []*x509.Certificate,
	leafLifetime time.Duration, opened, now time.Time,
) {
	for _, err := range bundle.Skipped {
		s.Warnings = append(s.Warnings, err.Error()+"; it is not trusted")
	}
	last := slices.MaxFunc(bundle.CAs, byExpiry)
	noneValid := noValidCA(bundle.CAs, path, now)
	var used []*x509.Certificate
	for _, ca := range bundle.CAs {
		switch {
		case hasSuccessor(ca, bundle.CAs, now):
		case ca != last && ca.NotAfter.Before(opened):
			s.Warnings = append(s.Warnings, dateError(ca, path, opened).Error()+" or remove it")
		default:
			used = append(used, ca)
			switch {
			case !now.After(ca.NotAfter):
			case noneValid != nil || dependsOn(own, ca, bundle.CAs, now):
				s.addProblem(dateError(ca, path, now))
			default:
				s.Warnings = append(s.Warnings, dateError(ca, path, now).Error()+" or remove it")
			}
		}
	}
	s.addProblem(noneValid)
	s.addExpiry(name, path, used, leafLifetime, now)
}

func (s *Status) addProblem(err error) {
	if err != nil && !slices.Contains(s.Problems, err.Error()) {
		s.Problems = append(s.Problems, err.Error())
	}
}

// dependsOn reports whether a chain leads to an expired CA, and to no valid one.
func dependsOn(
	chain []*x509.Certificate, expired *x509.Certificate, all []*x509.Certificate, now time.Time,
) bool {
	signs := func(ca *x509.Certificate) bool {
		return slices.ContainsFunc(chain, func(one *x509.Certificate) bool { return pemfile.Signed(ca, one) })
	}
	return signs(expired) &&
		!slices.ContainsFunc(all, func(ca *x509.Certificate) bool { return pemfile.ValidAt(ca, now) && signs(ca) })
}

func hasSuccessor(ca *x509.Certificate, all []*x509.Certificate, now time.Time) bool {
	return slices.ContainsFunc(all, func(other *x509.Certificate) bool {
		return pemfile.SameIdentity(other, ca) && other.NotAfter.After(ca.NotAfter) && pemfile.ValidAt(other, now)
	})
}

func byExpiry(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }

func lifetime(one *x509.Certificate) time.Duration { return one.NotAfter.Sub(one.NotBefore) }
