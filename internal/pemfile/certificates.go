package pemfile

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"math/big"
	"strings"
)

// Certificates returns the certificates in the order of the file. It is an error if there is none, or if any
// block is damaged.
func (f File) Certificates() ([]*x509.Certificate, error) {
	blocks, err := f.completeBlocks()
	if err != nil {
		return nil, err
	}
	var found []*x509.Certificate
	for i, one := range blocks {
		if one.isCertificate() {
			parsed, _, err := f.certificate(one, i)
			if err != nil {
				return nil, err
			}
			found = append(found, parsed)
		}
	}
	if len(found) == 0 {
		return nil, f.noCertificateError(blocks)
	}
	return found, nil
}

// Describe names a certificate for people: by its first DNS name, or else by its subject.
func Describe(one *x509.Certificate) string {
	if len(one.DNSNames) > 0 {
		return one.DNSNames[0]
	}
	if name := one.Subject.String(); name != "" {
		return strings.ToValidUTF8(name, "?")
	}
	return "serial number " + one.SerialNumber.String()
}

func (b block) isCertificate() bool {
	switch b.label {
	case "CERTIFICATE", "X509 CERTIFICATE", "X.509 CERTIFICATE", "TRUSTED CERTIFICATE":
		return true
	}
	return false
}

// certificate parses the block at an index of the file, with the trust settings that OpenSSL may append.
func (f File) certificate(b block, index int) (one *x509.Certificate, trust trustSettings, err error) {
	if b.damaged() {
		return nil, trust, f.damageError(index)
	}
	var whole asn1.RawValue
	rest, err := asn1.Unmarshal(b.der, &whole)
	if err == nil && len(rest) > 0 {
		_, err = asn1.Unmarshal(rest, &trust)
	}
	if err == nil {
		one, err = parseCertificate(whole)
	}
	if err != nil {
		return nil, trust, fmt.Errorf("the certificate in PEM block %d of %s is damaged: %w", index+1, f.Path, err)
	}
	return one, trust, nil
}

// parseCertificate also accepts negative serial numbers, which some company CAs issue. Package x509 takes
// them only under a GODEBUG setting, and that setting belongs to the program that embeds the broker. So the
// parser gets a copy with a positive number. The result refers to that copy, in which the number is then put
// back, so that signatures are verified over the original bytes.
func parseCertificate(whole asn1.RawValue) (*x509.Certificate, error) {
	der := bytes.Clone(whole.FullBytes)
	var head struct {
		Signed struct {
			Version int `asn1:"optional,explicit,tag:0"`
			Serial  asn1.RawValue
		}
	}
	_, err := asn1.Unmarshal(der, &head)
	serial := head.Signed.Serial // Its bytes are a part of der.
	var number *big.Int
	if err == nil {
		_, err = asn1.Unmarshal(serial.FullBytes, &number)
	}
	if err != nil || number.Sign() >= 0 {
		return x509.ParseCertificate(der)
	}
	first := serial.Bytes[0]
	serial.Bytes[0] = 1
	one, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	serial.Bytes[0], one.SerialNumber = first, number
	return one, nil
}

// noCertificateError says what the blocks are instead.
func (f File) noCertificateError(blocks []block) error {
	label := blocks[len(blocks)-1].label
	switch {
	case strings.HasSuffix(label, "CERTIFICATE REQUEST"):
		return fmt.Errorf("%s has the request for a certificate; what the authority answered is needed", f.Path)
	case strings.HasSuffix(label, "PRIVATE KEY"):
		return fmt.Errorf("%s has a key but no certificate; are the two files swapped?", f.Path)
	case label == "PKCS7":
		return fmt.Errorf("%s is a PKCS #7 bundle; unpack it with openssl pkcs7 -print_certs", f.Path)
	}
	return fmt.Errorf("%s has no certificate, only a block %q", f.Path, label)
}
