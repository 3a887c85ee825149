package pki

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// Day is the unit of lifetimes.
const Day = 24 * time.Hour

const (
	caFile       = "ca" + certSuffix
	caCommonName = "chronik-ca"

	defaultCALifetime = 3650 * Day
	defaultLifetime   = 365 * Day
	// clockSkew is how long before its creation a certificate is valid, for machines whose clocks are behind.
	clockSkew = time.Hour
)

// Stage says how far the replacement of the CA is.
type Stage string

// The stages of a replacement.
const (
	Settled  Stage = "settled"  // There is one CA.
	Added    Stage = "added"    // The new CA is trusted, and the old one still signs.
	Switched Stage = "switched" // The new CA signs, and the old one is still trusted.
)

// Stage returns the stage that ca.pem shows.
func (d *Directory) Stage() Stage {
	switch {
	case len(d.cas) < 2:
		return Settled
	case generation(d.cas[0]) < generation(d.cas[1]):
		return Added
	}
	return Switched
}

// CAFile returns the path of ca.pem.
func (d *Directory) CAFile() string { return d.file(caFile) }

// CreateCA creates the CA unless there is one, and returns the CAs. A lifetime of 0 means ten years.
func (d *Directory) CreateCA(lifetime time.Duration) ([]Certificate, error) {
	if len(d.cas) > 0 {
		return d.describeCAs(nil), d.updateCRLs()
	}
	entries, err := os.ReadDir(d.path)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		if name, isKey := strings.CutSuffix(entry.Name(), keySuffix); isKey && name != "ca" && isCAName(name) {
			return nil, fmt.Errorf("%s is missing, although %s shows that there was a CA; copy it back from a node",
				d.CAFile(), d.file(entry.Name()))
		}
	}
	return d.appendCA(1, lifetime)
}

// AddCA begins a replacement, unless one has begun: it appends a new CA to ca.pem, and returns the CAs. It
// works without the key of the old CA. A lifetime of 0 means ten years.
func (d *Directory) AddCA(lifetime time.Duration) ([]Certificate, error) {
	if d.Stage() != Settled {
		return d.describeCAs(nil), d.updateCRLs()
	}
	return d.appendCA(generation(d.cas[0])+1, lifetime)
}

// SwitchCA makes the new CA the one that signs, and renews what the old CA has signed. It returns the
// certificates of all nodes and clients that are not revoked.
func (d *Directory) SwitchCA() ([]Certificate, error) {
	if d.Stage() == Settled {
		return nil, fmt.Errorf("%s has no new CA; begin with cert replace-ca add", d.CAFile())
	}
	all, err := d.inUse()
	if err != nil {
		return nil, err
	}
	if d.Stage() == Added {
		if _, err := d.signingKey(d.cas[1]); err != nil {
			return nil, err
		}
		if err := d.setCAs(d.cas[1], d.cas[0]); err != nil {
			return nil, err
		}
	}
	return each(all, func(one leaf) (Certificate, error) {
		if pemfile.Signed(d.cas[0], one.Certificate) {
			return d.describe(one, false), nil
		}
		return d.renew(one, 0)
	})
}

// RemoveOldCA ends a replacement, unless it has ended, and returns the remaining CA. The old key stays.
func (d *Directory) RemoveOldCA() ([]Certificate, error) {
	switch stage := d.Stage(); {
	case stage == Settled && generation(d.cas[0]) == 1:
		return nil, fmt.Errorf("%s has no new CA; begin with cert replace-ca add", d.CAFile())
	case stage == Settled:
		return d.describeCAs(nil), d.updateCRLs()
	case stage == Added:
		return nil, errors.New("the old CA still signs; run cert replace-ca switch first")
	}
	all, err := d.inUse()
	if err != nil {
		return nil, err
	}
	for _, one := range all {
		if !pemfile.Signed(d.cas[0], one.Certificate) {
			return nil, fmt.Errorf("%s depends on the old CA; repeat cert replace-ca switch", one.path)
		}
	}
	if err := d.setCAs(d.cas[0]); err != nil {
		return nil, err
	}
	return d.describeCAs(d.cas[0]), nil
}

// readCAs refuses a file with CAs from elsewhere, since a replacement could not tell which one to remove.
func (d *Directory) readCAs() (err error) {
	switch d.cas, err = readCertificates(d.CAFile()); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case slices.ContainsFunc(d.cas, func(one *x509.Certificate) bool { return !one.IsCA }):
		return fmt.Errorf("%s has a certificate that is no CA", d.CAFile())
	case len(d.cas) > 2, len(d.cas) == 2 && generation(d.cas[0]) == generation(d.cas[1]):
		return fmt.Errorf("%s has %d CAs that cert replace-ca has not put there; keep only the one that signs",
			d.CAFile(), len(d.cas))
	}
	return nil
}

func (d *Directory) setCAs(cas ...*x509.Certificate) error {
	if err := d.writeCertificates(d.CAFile(), cas...); err != nil {
		return err
	}
	d.cas = cas
	return d.updateCRLs()
}

func (d *Directory) appendCA(generation int, lifetime time.Duration) ([]Certificate, error) {
	if lifetime == 0 {
		lifetime = defaultCALifetime
	}
	key, err := d.ensureKey(d.caKeyFile(generation))
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: numbered(caCommonName, generation)},
		NotBefore: d.now.Add(-clockSkew), NotAfter: d.now.Add(lifetime),
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		BasicConstraintsValid: true, IsCA: true, MaxPathLenZero: true,
	}
	ca, err := sign(template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	if err := d.setCAs(append(slices.Clip(d.cas), ca)...); err != nil {
		return nil, err
	}
	return d.describeCAs(ca), nil
}

// signingKey returns the key of a CA that is valid now.
func (d *Directory) signingKey(ca *x509.Certificate) (crypto.Signer, error) {
	if !pemfile.ValidAt(ca, d.now) {
		return nil, fmt.Errorf("the CA %s in %s is valid only from %s to %s; cert replace-ca replaces it",
			ca.Subject, d.CAFile(), ca.NotBefore.Format(time.DateOnly), ca.NotAfter.Format(time.DateOnly))
	}
	key, err := readKeyOf(d.caKeyFile(generation(ca)), ca)
	if err != nil {
		return nil, fmt.Errorf("the CA cannot sign: %w", err)
	}
	return key, nil
}

// sign gives the certificate a random serial number.
func sign(template, ca *x509.Certificate, public any, caKey crypto.Signer) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, ca, public, caKey)
	if err != nil {
		return nil, fmt.Errorf("sign the certificate of %s: %w", template.Subject, err)
	}
	return x509.ParseCertificate(der)
}

// generation counts the CAs of a directory from 1. A CA that another program has made is the first.
func generation(ca *x509.Certificate) int {
	suffix, isNumbered := strings.CutPrefix(ca.Subject.CommonName, caCommonName+"-")
	if number, err := strconv.Atoi(suffix); isNumbered && err == nil && number > 1 {
		return number
	}
	return 1
}

func (d *Directory) caKeyFile(generation int) string {
	return d.file(numbered("ca", generation) + keySuffix)
}

func numbered(name string, generation int) string {
	if generation == 1 {
		return name
	}
	return name + "-" + strconv.Itoa(generation)
}
