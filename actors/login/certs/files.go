package certs

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/internal/keystore"
	"github.com/chronik-go/chronik/internal/pemfile"
)

// Files are the PEM files or the stores of a listener, and whether its clients need certificates.
type Files struct {
	Cert    string // the certificate and its intermediates, in any order
	Key     string // the private key; empty: it is in Cert
	CA      string // the CAs of client certificates; may be empty if Clients is "none"
	CRL     string // the revocation lists of those CAs; may be empty
	Clients string // "none", "requested" or "required", as in Kafka's ssl.client.auth; empty: "none"

	Password    string // of a key store in Cert or Key, or of an encrypted key
	KeyPassword string // of the key in a JKS store; empty: Password
	CAPassword  string // of a trust store in CA
}

func (f Files) keyPasswords() keystore.Passwords {
	return keystore.Passwords{Store: f.Password, Key: f.KeyPassword}
}

// clientAuth returns how a listener treats the certificates of clients.
func (f Files) clientAuth() (tls.ClientAuthType, error) {
	auth, known := map[string]tls.ClientAuthType{
		"": tls.NoClientCert, "none": tls.NoClientCert,
		"requested": tls.VerifyClientCertIfGiven, "required": tls.RequireAndVerifyClientCert,
	}[f.Clients]
	switch {
	case !known:
		return 0, fmt.Errorf("clients is %q; it can be none, requested or required", f.Clients)
	case auth != tls.NoClientCert && f.CA == "":
		return 0, fmt.Errorf("clients is %s, so ca has to name the file with the authorities that sign "+
			"their certificates", f.Clients)
	case f.Cert == "":
		return 0, errors.New("cert is missing: it names the file with the certificate")
	}
	return auth, nil
}

// fileSet has the files of a listener at one moment, as they are on the disk. Deriving the keys of a store
// takes too long to do it each time that the files are compared.
type fileSet struct {
	source        Files
	cert, key, ca pemfile.File
	auth          tls.ClientAuthType
}

func (f Files) read() (set fileSet, err error) {
	set.source = f
	if set.auth, err = f.clientAuth(); err != nil {
		return set, err
	}
	if set.cert, err = pemfile.ReadRegular(f.Cert); err != nil {
		return set, err
	}
	set.key = set.cert
	if f.Key != "" && f.Key != f.Cert {
		if set.key, err = pemfile.ReadRegular(f.Key); err != nil {
			return set, err
		}
	}
	if f.CA != "" {
		set.ca, err = pemfile.ReadRegular(f.CA)
	}
	return set, err
}

// decode returns the files as unencrypted PEM.
func (s *fileSet) decode() (decoded fileSet, err error) {
	decoded = *s
	if decoded.cert, err = keystore.Keys(s.cert, s.source.keyPasswords()); err != nil {
		return decoded, err
	}
	decoded.key = decoded.cert
	if s.key.Path != s.cert.Path {
		if decoded.key, err = keystore.Keys(s.key, s.source.keyPasswords()); err != nil {
			return decoded, err
		}
	}
	decoded.ca, err = keystore.Trusted(s.ca, s.source.CAPassword)
	return decoded, err
}

func (s *fileSet) equal(other *fileSet) bool {
	return bytes.Equal(s.cert.Text, other.cert.Text) && bytes.Equal(s.key.Text, other.key.Text) &&
		bytes.Equal(s.ca.Text, other.ca.Text)
}

// modified returns when the last of the files was written.
func (s *fileSet) modified() time.Time {
	last := s.cert.Modified
	for _, one := range []pemfile.File{s.key, s.ca} {
		if one.Modified.After(last) {
			last = one.Modified
		}
	}
	return last
}
