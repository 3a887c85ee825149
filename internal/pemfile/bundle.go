package pemfile

import (
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"slices"
)

// Purpose says whose certificates the CAs of a bundle are to verify.
type Purpose int

// The values are the last numbers of the extended key usages serverAuth and clientAuth (RFC 5280, 4.2.1.12).
const (
	Servers Purpose = 1
	Clients Purpose = 2
)

// Bundle is the content of a file of CAs.
type Bundle struct {
	CAs []*x509.Certificate // at least one
	// Skipped has an error for each certificate that cannot be read. Such a certificate is not trusted, and
	// does not make the others unusable: bundles are collected from many sources.
	Skipped []error
}

// Pool returns the CAs of a file, for verifying servers. It leaves out what Bundle.Skipped describes.
func Pool(path string) (*x509.CertPool, error) { return addFile(x509.NewCertPool(), path) }

// SystemPoolWith is Pool with the CAs of the machine added. An empty path gives only those of the machine.
func SystemPoolWith(path string) (*x509.CertPool, error) {
	if path == "" {
		return SystemPool(), nil
	}
	return addFile(SystemPool(), path)
}

// SystemPool returns a copy of the CAs of the machine. A small container may have none.
func SystemPool() *x509.CertPool {
	if pool, err := x509.SystemCertPool(); err == nil {
		return pool
	}
	return x509.NewCertPool()
}

func addFile(pool *x509.CertPool, path string) (*x509.CertPool, error) {
	file, err := Read(path)
	if err != nil {
		return nil, err
	}
	bundle, err := file.Bundle(Servers)
	if err != nil {
		return nil, err
	}
	for _, one := range bundle.CAs {
		pool.AddCert(one)
	}
	return pool, nil
}

// Bundle returns the CAs that the file trusts for a purpose. It is an error if there is none.
func (f File) Bundle(purpose Purpose) (Bundle, error) {
	blocks, err := f.blocks()
	if err != nil {
		return Bundle{}, err
	}
	var bundle Bundle
	for i, one := range blocks {
		if !one.isCertificate() && !one.damaged() {
			continue
		}
		switch ca, trust, err := f.certificate(one, i); {
		case err != nil:
			bundle.Skipped = append(bundle.Skipped, err)
		case trust.allows(purpose):
			bundle.CAs = append(bundle.CAs, ca)
		}
	}
	switch {
	case len(bundle.CAs) > 0:
		return bundle, nil
	case len(bundle.Skipped) > 0:
		return Bundle{}, bundle.Skipped[0]
	case slices.ContainsFunc(blocks, block.isCertificate):
		return Bundle{}, fmt.Errorf("the trust settings in %s allow none of its certificates for this purpose; "+
			"openssl x509 -text shows them", f.Path)
	}
	return Bundle{}, f.noCertificateError(blocks)
}

// trustSettings is the beginning of OpenSSL's X509_CERT_AUX, which follows a TRUSTED CERTIFICATE. Bundles in
// that form also list CAs that must not be trusted.
type trustSettings struct {
	Trusted  []asn1.ObjectIdentifier `asn1:"optional"`
	Rejected []asn1.ObjectIdentifier `asn1:"optional,tag:0"`
}

func (t trustSettings) allows(purpose Purpose) bool {
	wanted := asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 3, int(purpose)}
	anyUsage := asn1.ObjectIdentifier{2, 5, 29, 37, 0}
	covers := func(usage asn1.ObjectIdentifier) bool { return usage.Equal(wanted) || usage.Equal(anyUsage) }
	if slices.ContainsFunc(t.Rejected, covers) {
		return false
	}
	return len(t.Trusted) == 0 || slices.ContainsFunc(t.Trusted, covers)
}
