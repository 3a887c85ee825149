package pemfile

import (
	"bytes"
	"crypto/x509"
	"slices"
	"time"
)

// ValidAt reports whether a time is within the validity period of a certificate.
func ValidAt(one *x509.Certificate, now time.Time) bool {
	return !now.Before(one.NotBefore) && !now.After(one.NotAfter)
}

// Signed reports whether issuer has signed a certificate. It does not ask whether issuer was allowed to.
func Signed(issuer, one *x509.Certificate) bool {
	return bytes.Equal(issuer.RawSubject, one.RawIssuer) &&
		issuer.CheckSignature(one.SignatureAlgorithm, one.RawTBSCertificate, one.Signature) == nil
}

// SameIdentity reports whether two certificates have the same subject and key, so that either verifies what
// the other has signed.
func SameIdentity(a, b *x509.Certificate) bool {
	return bytes.Equal(a.RawSubject, b.RawSubject) &&
		bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo)
}

// sortByPreference puts valid certificates first, and then those that last longest.
func sortByPreference(certificates []*x509.Certificate, now time.Time) {
	slices.SortStableFunc(certificates, func(a, b *x509.Certificate) int {
		switch {
		case ValidAt(a, now) == ValidAt(b, now):
			return b.NotAfter.Compare(a.NotAfter)
		case ValidAt(a, now):
			return -1
		}
		return 1
	})
}

// chainOf returns the leaf and its issuers among candidates, which are sorted by preference. Unrelated and
// superseded certificates are left out, since some clients fail on them.
func chainOf(leaf *x509.Certificate, candidates []*x509.Certificate, now time.Time) []*x509.Certificate {
	var chain []*x509.Certificate
	var add func(*x509.Certificate)
	add = func(one *x509.Certificate) {
		chain = append(chain, one)
		if Signed(one, one) {
			return
		}
		for _, issuer := range candidates {
			supersedes := func(taken *x509.Certificate) bool {
				return SameIdentity(taken, issuer) && (sameIssuer(taken, issuer) || !ValidAt(issuer, now))
			}
			if Signed(issuer, one) && !slices.ContainsFunc(chain, supersedes) {
				add(issuer)
			}
		}
	}
	add(leaf)
	return chain
}

func sameIssuer(a, b *x509.Certificate) bool {
	unknown := len(a.AuthorityKeyId) == 0 || len(b.AuthorityKeyId) == 0
	return bytes.Equal(a.RawIssuer, b.RawIssuer) && (unknown || bytes.Equal(a.AuthorityKeyId, b.AuthorityKeyId))
}

// Permits reports whether the extended key usages of a certificate include one. Without any it permits all.
func Permits(one *x509.Certificate, usage x509.ExtKeyUsage) bool {
	return len(one.ExtKeyUsage)+len(one.UnknownExtKeyUsage) == 0 ||
		slices.Contains(one.ExtKeyUsage, usage) || slices.Contains(one.ExtKeyUsage, x509.ExtKeyUsageAny)
}
