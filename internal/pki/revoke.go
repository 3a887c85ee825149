package pki

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"slices"

	"github.com/chronik-go/chronik/internal/pemfile"
)

const (
	crlFile     = "crl" + certSuffix
	issuedFile  = "issued.crt"
	revokedFile = "revoked.crt"
	crlLabel    = "X509 CRL"
)

// CRLFile returns the path of crl.pem.
func (d *Directory) CRLFile() string { return d.file(crlFile) }

// Revoke revokes the certificates of these hosts, clients or files, and returns them. That includes their
// earlier certificates, since those stay valid after a renewal. Their keys are never certified again.
func (d *Directory) Revoke(names []string) ([]Certificate, error) {
	all, err := d.issued()
	if err != nil {
		return nil, err
	}
	named, err := each(names, func(name string) (leaf, error) { return d.find(all, name) })
	if err != nil {
		return nil, err
	}
	candidates, err := d.readHistory(issuedFile)
	if err != nil {
		return nil, err
	}
	if _, err := d.readCRLs(); err != nil {
		return nil, err
	}
	for _, one := range all { // Another program may have signed it.
		candidates = append(candidates, one.Certificate)
	}
	revoked := slices.Clip(d.revoked)
	for _, one := range candidates {
		isNamed := slices.ContainsFunc(named, func(l leaf) bool { return sameHolder(l.Certificate, one) })
		if isNamed && !slices.ContainsFunc(revoked, one.Equal) {
			revoked = append(revoked, one)
		}
	}
	if err := d.writeCertificates(d.file(revokedFile), revoked...); err != nil {
		return nil, err
	}
	d.revoked = revoked
	if err := d.updateCRLs(); err != nil {
		return nil, err
	}
	return each(named, func(one leaf) (Certificate, error) { return d.describe(one, false), nil })
}

// sameHolder does not rely on a common name that may have been cut short, since other hosts can share it.
func sameHolder(a, b *x509.Certificate) bool {
	isWholeName := len(a.Subject.CommonName) < maxCommonName || kindOf(a) == Client
	return bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo) ||
		isWholeName && a.Subject.CommonName != "" && bytes.Equal(a.RawSubject, b.RawSubject)
}

// isRevoked reports whether any certificate for the key of this one has been revoked.
func (d *Directory) isRevoked(one leaf) bool {
	key, ok := one.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	return ok && slices.ContainsFunc(d.revoked, func(r *x509.Certificate) bool { return key.Equal(r.PublicKey) })
}

func revokedError(one leaf) error {
	return fmt.Errorf("the key %s is revoked; delete it and %s to get new ones", one.keyFile(), one.path)
}

// remember adds a certificate to issued.crt, and drops those that have expired.
func (d *Directory) remember(signed *x509.Certificate) error {
	all, err := d.readHistory(issuedFile)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(one *x509.Certificate) bool { return d.now.After(one.NotAfter) })
	return d.writeCertificates(d.file(issuedFile), append(all, signed)...)
}

func (d *Directory) readHistory(name string) ([]*x509.Certificate, error) {
	all, err := readCertificates(d.file(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return all, err
}

// updateCRLs brings crl.pem up to ca.pem and revoked.crt. It changes nothing if the file is up to date.
func (d *Directory) updateCRLs() error {
	earlier, err := d.readCRLs()
	if err != nil {
		return err
	}
	var lists []*x509.RevocationList
	for _, ca := range d.cas {
		list, err := d.crlOf(ca, earlier)
		if err != nil {
			return fmt.Errorf("%s is not up to date: %w", d.CRLFile(), err)
		}
		if list != nil {
			lists = append(lists, list)
		}
	}
	if slices.Equal(lists, earlier) {
		return nil
	}
	var text []byte
	for _, list := range lists {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: crlLabel, Bytes: list.Raw})...)
	}
	return d.dir.Replace(crlFile, text, 0o644)
}

// crlOf returns the earlier list of a CA if that is complete, and otherwise signs a new one. It returns nil
// for a CA that has revoked nothing and cannot sign, so that a CA whose key is lost can be replaced.
func (d *Directory) crlOf(
	ca *x509.Certificate, earlier []*x509.RevocationList,
) (*x509.RevocationList, error) {
	list := &x509.RevocationList{Number: new(big.Int)}
	at := slices.IndexFunc(earlier, func(l *x509.RevocationList) bool { return l.CheckSignatureFrom(ca) == nil })
	if at >= 0 {
		list = earlier[at]
	}
	entries := slices.Clip(list.RevokedCertificateEntries)
	for _, one := range d.revoked {
		isListed := func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(one.SerialNumber) == 0 }
		if pemfile.Signed(ca, one) && !slices.ContainsFunc(entries, isListed) {
			entries = append(entries, x509.RevocationListEntry{SerialNumber: one.SerialNumber, RevocationTime: d.now})
		}
	}
	if at >= 0 && len(entries) == len(list.RevokedCertificateEntries) {
		return list, nil
	}
	var der []byte
	key, err := readKeyOf(d.caKeyFile(generation(ca)), ca)
	if err == nil {
		// A list that expired before its CA would be one more thing that can stop a cluster.
		der, err = x509.CreateRevocationList(rand.Reader, &x509.RevocationList{
			RevokedCertificateEntries: entries, ThisUpdate: d.now.Add(-clockSkew), NextUpdate: ca.NotAfter,
			Number: new(big.Int).Add(cmp.Or(list.Number, new(big.Int)), big.NewInt(1)),
		}, ca, key)
	}
	switch {
	case err == nil:
		return x509.ParseRevocationList(der)
	case len(entries) == 0:
		return nil, nil
	}
	return nil, fmt.Errorf("the CA %s cannot sign: %w", ca.Subject, err)
}

// readCRLs refuses a file with anything else in it, which updateCRLs would overwrite.
func (d *Directory) readCRLs() (lists []*x509.RevocationList, err error) {
	file, err := pemfile.ReadRegular(d.CRLFile())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	for rest := file.Text; len(bytes.TrimSpace(rest)) > 0; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil || block.Type != crlLabel {
			return nil, fmt.Errorf("%s has more than revocation lists; move it away to get a new one", file.Path)
		}
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s is damaged; move it away to get a new one: %w", file.Path, err)
		}
		lists = append(lists, list)
	}
	return lists, nil
}
