package pki

import (
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// leaf is the certificate of a node or a client, with its file.
type leaf struct {
	*x509.Certificate
	path string
}

func (l leaf) keyFile() string { return strings.TrimSuffix(l.path, certSuffix) + keySuffix }

// IssueNodes gives each host a certificate for serverAuth and clientAuth, which also names the shared hosts.
// A lifetime of 0 means a year. A valid certificate is kept, unless it lacks a host: that is then added.
func (d *Directory) IssueNodes(hosts, shared []string, lifetime time.Duration) ([]Certificate, error) {
	shared, err := each(shared, ParseHost)
	if err != nil {
		return nil, err
	}
	wanted, err := each(hosts, func(given string) (leaf, error) {
		host, err := ParseHost(given)
		if err != nil {
			return leaf{}, err
		}
		one, err := d.request(nodeFileName(host), host, x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
		if err == nil {
			addHosts(one.Certificate, append([]string{host}, shared...))
		}
		return one, err
	})
	if err != nil {
		return nil, err
	}
	return each(wanted, func(one leaf) (Certificate, error) { return d.issue(one, lifetime) })
}

// IssueClients gives each name a certificate that is only for clientAuth and names no host, so that its
// holder cannot act as a node. A lifetime of 0 means a year. A valid certificate is kept.
func (d *Directory) IssueClients(names []string, lifetime time.Duration) ([]Certificate, error) {
	wanted, err := each(names, func(name string) (leaf, error) {
		if err := checkClientName(name); err != nil {
			return leaf{}, err
		}
		return d.request(name, name, x509.ExtKeyUsageClientAuth)
	})
	if err != nil {
		return nil, err
	}
	return each(wanted, func(one leaf) (Certificate, error) { return d.issue(one, lifetime) })
}

// Renew signs the certificates of these hosts, clients or files again, or without names all that the CAs have
// signed and not revoked. It needs none of their keys. With a lifetime of 0, each keeps its own.
func (d *Directory) Renew(names []string, lifetime time.Duration) ([]Certificate, error) {
	all, err := d.issued()
	if err != nil {
		return nil, err
	}
	if len(names) > 0 {
		all, err = each(names, func(name string) (leaf, error) { return d.find(all, name) })
	} else if all = slices.DeleteFunc(all, d.isRevoked); len(all) == 0 {
		err = fmt.Errorf("%s has no certificate to renew; cert node and cert client create them", d.path)
	}
	if err != nil {
		return nil, err
	}
	return each(all, func(one leaf) (Certificate, error) { return d.renew(one, lifetime) })
}

func (d *Directory) find(all []leaf, name string) (leaf, error) {
	spellings := []string{name + certSuffix, name}
	if given, err := os.Stat(name); err == nil { // A file of the same name elsewhere is another certificate.
		if own, err := os.Stat(d.file(filepath.Base(name))); err == nil && os.SameFile(given, own) {
			spellings = append(spellings, filepath.Base(name))
		}
	}
	if host, err := ParseHost(name); err == nil {
		spellings = append(spellings, nodeFileName(host)+certSuffix)
	}
	for _, spelling := range spellings {
		if i := slices.IndexFunc(all, func(one leaf) bool { return one.path == d.file(spelling) }); i >= 0 {
			return all[i], nil
		}
	}
	return leaf{}, NameError(fmt.Sprintf("the CA in %s has signed no certificate named %q; cert show lists them",
		d.path, name))
}

// request returns the template of a certificate.
func (d *Directory) request(fileName, commonName string, usages ...x509.ExtKeyUsage) (leaf, error) {
	if isCAName(fileName) || strings.EqualFold(fileName+certSuffix, crlFile) {
		return leaf{}, NameError(fileName + " is the name of the CA's files; choose another")
	}
	subject := pkix.Name{CommonName: commonName[:min(len(commonName), maxCommonName)]}
	return leaf{&x509.Certificate{Subject: subject, ExtKeyUsage: usages}, d.file(fileName + certSuffix)}, nil
}

// issue creates the certificate for a template, or brings the existing one up to it.
func (d *Directory) issue(wanted leaf, lifetime time.Duration) (Certificate, error) {
	found, err := readCertificates(wanted.path)
	if errors.Is(err, fs.ErrNotExist) {
		return d.create(wanted, lifetime)
	} else if err != nil {
		return Certificate{}, err
	}
	one := leaf{found[0], wanted.path}
	if has, wants := kindOf(one.Certificate), kindOf(wanted.Certificate); has != wants {
		return Certificate{}, fmt.Errorf("%s is the certificate of a %s, not of a %s", one.path, has, wants)
	}
	// A file system that ignores case finds ann.pem for Ann.
	if kindOf(one.Certificate) == Client && one.Subject.CommonName != wanted.Subject.CommonName {
		return Certificate{}, fmt.Errorf("%s is the certificate of %s, not of %s", one.path, one.Subject,
			wanted.Subject)
	}
	if d.isRevoked(one) {
		return Certificate{}, revokedError(one)
	}
	if d.issuerOf(one) == nil {
		return Certificate{}, fmt.Errorf("%s is signed by no CA in %s; delete it to get a new one", one.path,
			d.CAFile())
	}
	// The key may have been moved to the machine that uses it.
	if _, err := readKeyOf(one.keyFile(), one.Certificate); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Certificate{}, err
	}
	lackedHost := addHosts(one.Certificate, hostsOf(wanted.Certificate))
	if lackedHost || !pemfile.ValidAt(one.Certificate, d.now) || d.issuerOf(one) != d.cas[0] {
		return d.renew(one, lifetime)
	}
	return d.describe(one, false), nil
}

func (d *Directory) create(wanted leaf, lifetime time.Duration) (Certificate, error) {
	if _, err := d.signingKey(d.cas[0]); err != nil { // A CA that cannot sign leaves no new key behind.
		return Certificate{}, err
	}
	key, err := d.ensureKey(wanted.keyFile())
	if err != nil {
		return Certificate{}, err
	}
	if wanted.PublicKey = key.Public(); lifetime == 0 {
		lifetime = defaultLifetime
	}
	return d.certify(wanted, lifetime)
}

func (d *Directory) renew(one leaf, lifetime time.Duration) (Certificate, error) {
	switch {
	case lifetime > 0:
	case one.NotAfter.Equal(d.issuerOf(one).NotAfter): // The end of the CA has cut the lifetime short.
		lifetime = max(defaultLifetime, one.NotAfter.Sub(one.NotBefore).Round(Day))
	default:
		lifetime = max(Day, one.NotAfter.Sub(one.NotBefore).Round(Day))
	}
	return d.certify(one, lifetime)
}

// certify writes a certificate with the names, usages and key of a model. It does not outlast the CA.
func (d *Directory) certify(model leaf, lifetime time.Duration) (Certificate, error) {
	if d.isRevoked(model) {
		return Certificate{}, revokedError(model)
	}
	if err := checkReplaceable(model.path); err != nil {
		return Certificate{}, err
	}
	ca := d.cas[0]
	caKey, err := d.signingKey(ca)
	if err != nil {
		return Certificate{}, err
	}
	template := &x509.Certificate{
		Subject: model.Subject, RawSubject: model.RawSubject,
		DNSNames: model.DNSNames, IPAddresses: model.IPAddresses,
		URIs: model.URIs, EmailAddresses: model.EmailAddresses,
		NotBefore: d.now.Add(-clockSkew), NotAfter: d.now.Add(min(lifetime, ca.NotAfter.Sub(d.now))),
		KeyUsage: x509.KeyUsageDigitalSignature, BasicConstraintsValid: true,
		ExtKeyUsage: model.ExtKeyUsage, UnknownExtKeyUsage: model.UnknownExtKeyUsage,
	}
	if _, isRSA := model.PublicKey.(*rsa.PublicKey); isRSA {
		template.KeyUsage |= x509.KeyUsageKeyEncipherment
	}
	signed, err := sign(template, ca, model.PublicKey, caKey)
	if err == nil {
		err = d.remember(signed) // A certificate that can be used must be known, or it could not be revoked.
	}
	if err != nil {
		return Certificate{}, err
	}
	return d.describe(leaf{signed, model.path}, true), d.writeCertificates(model.path, signed)
}

// leaves returns the certificates in the directory that are no CAs. A file that cannot be read is an error,
// since a replacement of the CA would otherwise leave its holder behind.
func (d *Directory) leaves() (all []leaf, err error) {
	entries, err := os.ReadDir(d.path)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		if name := entry.Name(); strings.HasSuffix(name, certSuffix) && name[0] != '.' && name != crlFile {
			found, err := readCertificates(d.file(name))
			if err != nil {
				return nil, err
			}
			if !found[0].IsCA {
				all = append(all, leaf{found[0], d.file(name)})
			}
		}
	}
	return all, nil
}

// issued returns the leaves that a CA in ca.pem has signed.
func (d *Directory) issued() ([]leaf, error) {
	all, err := d.leaves()
	return slices.DeleteFunc(all, func(one leaf) bool { return d.issuerOf(one) == nil }), err
}

// inUse returns the issued leaves that are not revoked.
func (d *Directory) inUse() ([]leaf, error) {
	all, err := d.issued()
	return slices.DeleteFunc(all, d.isRevoked), err
}

// issuerOf returns the CA in ca.pem that has signed a certificate, or nil.
func (d *Directory) issuerOf(one leaf) *x509.Certificate {
	for _, ca := range d.cas {
		if pemfile.Signed(ca, one.Certificate) {
			return ca
		}
	}
	return nil
}

// addHosts adds subject alternative names, and reports whether any was missing.
func addHosts(one *x509.Certificate, hosts []string) (added bool) {
	for _, host := range hosts {
		if slices.Contains(hostsOf(one), host) {
			continue
		}
		added = true
		if address := net.ParseIP(host); address != nil {
			one.IPAddresses = append(one.IPAddresses, address)
		} else {
			one.DNSNames = append(one.DNSNames, host)
		}
	}
	return added
}

// each returns the results of a function for all values, or its first error.
func each[From, To any](values []From, convert func(From) (To, error)) ([]To, error) {
	results := make([]To, len(values))
	for i, value := range values {
		var err error
		if results[i], err = convert(value); err != nil {
			return nil, err
		}
	}
	return results, nil
}
