package certs

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// Files are the PEM files of a listener, and whether its clients need certificates.
type Files struct {
	Cert    string // the certificate and its intermediates, in any order
	Key     string // the private key; empty: it is in Cert
	CA      string // the CAs of client certificates; may be empty if Clients is "none"
	Clients string // "none", "requested" or "required", as in Kafka's ssl.client.auth; empty: "none"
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

// fileSet has the files of a listener at one moment.
type fileSet struct {
	cert, key, ca pemfile.File
	auth          tls.ClientAuthType
}

func (f Files) read() (set fileSet, err error) {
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
