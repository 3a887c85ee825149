package keystore

import (
	"bytes"
	"crypto/x509"
	"errors"
	"slices"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// isPKCS12 reports whether content begins as a PFX does (RFC 7292, section 4): a SEQUENCE with the version 3.
func isPKCS12(content []byte) bool {
	if len(content) < 2 || content[0] != 0x30 {
		return false
	}
	header := 2
	if content[1] > 0x80 {
		header += int(content[1] - 0x80)
	}
	return len(content) > header && bytes.HasPrefix(content[header:], []byte{2, 1, 3})
}

func fromPKCS12(content []byte, password string, wanted selection) (text []byte, err error) {
	key, leaf, certificates, err := pkcs12.DecodeChain(content, password)
	switch {
	case err == nil && wanted == keysAndCertificates:
		text, err = appendKey(appendPEM(nil, "CERTIFICATE", leaf.Raw), key)
	case err == nil:
		if text = appendPEM(nil, "CERTIFICATE", leaf.Raw); wanted == trustedOnly {
			certificates = withoutIssuers(leaf, certificates)
		}
	case wanted != keysAndCertificates && !errors.Is(err, pkcs12.ErrIncorrectPassword):
		certificates, err = pkcs12.DecodeTrustStore(content, password)
	}
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		return nil, errors.New("the password of the PKCS #12 store is missing or wrong")
	}
	if err != nil {
		return nil, errors.New("the PKCS #12 store is damaged, or is neither a key store with exactly one key " +
			"nor a trust store that Java accepts; openssl pkcs12 -nodes converts it to PEM")
	}
	for _, certificate := range certificates {
		text = appendPEM(text, "CERTIFICATE", certificate.Raw)
	}
	return text, nil
}

// withoutIssuers removes the chain of a key's certificate from the other certificates of its store. The
// library does not say which ones are trusted entries, but keytool stores a CA twice if it is both.
func withoutIssuers(leaf *x509.Certificate, others []*x509.Certificate) []*x509.Certificate {
	for !pemfile.Signed(leaf, leaf) {
		i := slices.IndexFunc(others, func(issuer *x509.Certificate) bool { return pemfile.Signed(issuer, leaf) })
		if i < 0 {
			break
		}
		leaf = others[i]
		others = slices.Delete(others, i, i+1)
	}
	return others
}
