package certs

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// revocations are the verified lists of a CRL file. They are immutable.
type revocations struct {
	file    pemfile.File
	checked *credentials // whose CAs have verified the lists
	issuers map[certificateID][]*x509.Certificate
	due     map[*x509.Certificate]time.Time // when the newest list of each CA is out of date; zero: never
}

// certificateID identifies a certificate, unless two CAs have the same name.
type certificateID struct{ issuer, number string }

// loadRevocations returns an error unless each list of the file is signed by a CA of the credentials.
func loadRevocations(file pemfile.File, c *credentials) (*revocations, error) {
	lists, err := file.RevocationLists()
	if err != nil {
		return nil, err
	}
	r := &revocations{file, c, map[certificateID][]*x509.Certificate{}, map[*x509.Certificate]time.Time{}}
	slices.SortFunc(lists, func(a, b *x509.RevocationList) int { return a.ThisUpdate.Compare(b.ThisUpdate) })
	for _, list := range lists {
		ca, err := c.signerOf(list)
		if err != nil {
			return nil, fmt.Errorf("the revocation list of %s in %s %w", list.Issuer, file.Path, err)
		}
		r.due[ca] = list.NextUpdate
		for _, entry := range list.RevokedCertificateEntries {
			id := certificateID{string(ca.RawSubject), entry.SerialNumber.String()}
			r.issuers[id] = append(r.issuers[id], ca)
		}
	}
	return r, nil
}

// signerOf looks in the CA file, and among the intermediates of the certificate file.
func (c *credentials) signerOf(list *x509.RevocationList) (*x509.Certificate, error) {
	err := fmt.Errorf("is from no CA in %s; add that CA, or remove the list", c.files.ca.Path)
	for _, ca := range c.all {
		if !bytes.Equal(ca.RawSubject, list.RawIssuer) {
			continue
		}
		if err = list.CheckSignatureFrom(ca); err == nil {
			return ca, nil
		}
		err = fmt.Errorf("is not signed by the CA of that name in %s, or that may not sign lists: %w",
			c.files.ca.Path, err)
	}
	return nil, err
}

// check returns an error if any certificate of the chains is revoked.
func (r *revocations) check(chains ...[]*x509.Certificate) error {
	for _, one := range slices.Concat(chains...) {
		for _, ca := range r.issuers[certificateID{string(one.RawIssuer), one.SerialNumber.String()}] {
			if pemfile.Signed(ca, one) {
				return fmt.Errorf("the certificate (%s) is revoked in %s", pemfile.Describe(one), r.file.Path)
			}
		}
	}
	return nil
}

// describe adds to a status. A list that is out of date still applies: refusing every certificate of its CA
// would stop a cluster because a job has failed.
func (r *revocations) describe(s *Status, c *credentials, options *Options, now time.Time) {
	if err := r.check(c.chain); err != nil {
		s.addProblem(fmt.Errorf("%s cannot be used: %w", c.files.cert.Path, err))
	}
	to := &s.Warnings
	if options.Strict {
		to = &s.Problems
	}
	for _, ca := range r.checked.all {
		if due := r.due[ca]; !due.IsZero() && now.After(due) {
			*to = append(*to, fmt.Sprintf("the revocation list of %s in %s is out of date since %s; it still "+
				"applies, and lacks later revocations", ca.Subject, r.file.Path, day(due)))
		}
	}
}

// refreshRevocations switches to a changed CRL file if it is usable. It does not depend on the renewal of the
// certificate, so that neither holds up the other.
func (k *Reloader) refreshRevocations(now time.Duration) error {
	current, credentials := k.revoked.Load(), k.current.Load()
	file, err := pemfile.ReadRegular(k.files.CRL)
	switch age := time.Since(file.Modified); {
	case err != nil:
		return err
	case current == nil:
	case current.checked == credentials && bytes.Equal(current.file.Text, file.Text):
		return nil
	case age >= 0 && age < settled:
		k.next.Store(int64(now + settled))
		return nil
	}
	loaded, err := loadRevocations(file, credentials)
	if err != nil {
		return err
	}
	k.revoked.Store(loaded)
	k.log.Info().Str("file", file.Path).Int("revoked", len(loaded.issuers)).Msg("loaded the revocation lists")
	return nil
}
