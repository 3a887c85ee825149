package properties

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/keystore"
	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

func (f *File) tlsConfig() (settings *tls.Config, err error) {
	settings = tlspolicy.New()
	if settings.MinVersion, settings.MaxVersion, err = f.tlsVersions(); err != nil {
		return nil, err
	}
	if !strings.EqualFold(cmp.Or(f.Get("enable.ssl.certificate.verification"), "true"), "true") {
		return nil, errors.New("enable.ssl.certificate.verification cannot be turned off; " +
			"name the server's certificate in ssl.ca.location")
	}
	f.Get("ssl.truststore.type", "ssl.keystore.type") // The content decides, as it does in Java.
	if settings.RootCAs, err = f.trustedCAs(); err != nil {
		return nil, err
	}
	if settings.Certificates, err = f.clientCertificates(); err != nil {
		return nil, err
	}
	if name, algorithm := f.Lookup("ssl.endpoint.identification.algorithm"); name != "" {
		if err := tlspolicy.SetEndpointIdentification(settings, algorithm); err != nil {
			return nil, fmt.Errorf("%s %w", name, err)
		}
	}
	return settings, nil
}

func (f *File) tlsVersions() (lowest, highest uint16, err error) {
	newest := strings.ToLower(f.Get("ssl.protocol"))
	if !slices.Contains([]string{"", "ssl", "tls", "tlsv1.2", "tlsv1.3"}, newest) {
		return 0, 0, errors.New("ssl.protocol is neither TLSv1.2 nor TLSv1.3")
	}
	enabled := strings.ToLower(cmp.Or(f.Get("ssl.enabled.protocols"), "TLSv1.2,TLSv1.3"))
	lowest, highest = tls.VersionTLS13, tls.VersionTLS12
	if strings.Contains(enabled, "tlsv1.2") {
		lowest = tls.VersionTLS12
	}
	if strings.Contains(enabled, "tlsv1.3") {
		highest = tls.VersionTLS13
	}
	if lowest > highest {
		return 0, 0, errors.New("ssl.enabled.protocols has neither TLSv1.2 nor TLSv1.3")
	}
	return lowest, highest, nil
}

// trustedCAs returns nil for the CAs of the machine.
func (f *File) trustedCAs() (*x509.CertPool, error) {
	password := f.Get("ssl.truststore.password")
	toPEM := func(file pemfile.File) (pemfile.File, error) { return keystore.ServerCAs(file, password) }
	store, err := f.store(toPEM,
		"ssl.truststore.location", "ssl.truststore.certificates", "ssl.ca.location", "ssl.ca.pem")
	if store == nil {
		return nil, err
	}
	bundle, err := store.Bundle(pemfile.Servers)
	pool := x509.NewCertPool()
	for _, one := range bundle.CAs {
		pool.AddCert(one)
	}
	return pool, err
}

func (f *File) clientCertificates() ([]tls.Certificate, error) {
	passwords := keystore.Passwords{Store: f.Get("ssl.keystore.password"), Key: f.Get("ssl.key.password")}
	toPEM := func(file pemfile.File) (pemfile.File, error) {
		if passwords.Key == "" && len(file.EncryptedKeys()) > 0 {
			return file, errors.New(file.Path + ": the key cannot be decrypted: ssl.key.password is missing")
		}
		return keystore.Keys(file, passwords)
	}
	chain, err := f.store(toPEM, "ssl.keystore.location", "ssl.keystore.certificate.chain",
		"ssl.certificate.location", "ssl.certificate.pem")
	if err != nil {
		return nil, err
	}
	key, err := f.store(toPEM, "ssl.keystore.key", "ssl.key.location", "ssl.key.pem")
	if err != nil || chain == nil && key == nil {
		return nil, err
	}
	pair, err := pemfile.ParseKeyPair(*cmp.Or(chain, key), *cmp.Or(key, chain), time.Now())
	if err != nil {
		return nil, err
	}
	return []tls.Certificate{pair.TLS()}, nil
}

// pemBoundary matches the lines around a PEM block. A property that continues has lost its line ends.
var pemBoundary = lazy.Regexp(`\s*(-----(BEGIN|END) [A-Z0-9 ]+-----)\s*`)

// store returns as PEM what one of the properties contains or names. It returns nil if none is set.
func (f *File) store(
	toPEM func(pemfile.File) (pemfile.File, error), names ...string,
) (_ *pemfile.File, err error) {
	// To librdkafka, "probe" means the CAs of the machine.
	names = slices.DeleteFunc(names, func(name string) bool {
		return f.Get(name) == "" || f.Get(name) == "probe"
	})
	if len(names) == 0 {
		return nil, nil
	}
	if len(names) > 1 {
		return nil, fmt.Errorf("set only one of %s", strings.Join(names, " and "))
	}
	name, value := f.Lookup(names...)
	file := pemfile.File{Text: []byte(pemBoundary().ReplaceAllString(value, "\n$1\n"))}
	if strings.HasSuffix(name, ".location") && !pemBoundary().MatchString(value) {
		file, err = pemfile.Read(value)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if _, err := x509.ParseCertificate(file.Text); err == nil {
		file.Text = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: file.Text})
	}
	file.Path = name
	if file, err = toPEM(file); err != nil {
		return nil, err
	}
	return &file, nil
}
