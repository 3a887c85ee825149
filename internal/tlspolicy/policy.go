package tlspolicy

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"strings"
)

// New returns a configuration for TLS 1.2 and 1.3 with only the suites that have forward secrecy and
// authenticated encryption. Go's default for TLS 1.2 also has suites with CBC and SHA-1.
func New() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, CipherSuites: []uint16{
		tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
		tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
		tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
	}}
}

// Trusting is New for a client that trusts roots, or for nil the CAs of the machine.
func Trusting(roots *x509.CertPool) *tls.Config {
	config := New()
	config.RootCAs = roots
	return config
}

// SetEndpointIdentification applies a value of Kafka's ssl.endpoint.identification.algorithm to a client. The
// error continues a sentence that begins with the name of the setting.
func SetEndpointIdentification(settings *tls.Config, algorithm string) error {
	switch strings.ToLower(strings.TrimSpace(algorithm)) {
	case "https":
	case "", "none":
		AcceptAnyHost(settings)
	default:
		return errors.New("is neither https, none nor empty")
	}
	return nil
}

// AcceptAnyHost makes settings verify the server's chain against their RootCAs, but not its host name.
func AcceptAnyHost(settings *tls.Config) {
	settings.InsecureSkipVerify = true
	settings.VerifyConnection = func(state tls.ConnectionState) error {
		options := x509.VerifyOptions{Roots: settings.RootCAs, Intermediates: x509.NewCertPool()}
		for _, one := range state.PeerCertificates[1:] {
			options.Intermediates.AddCert(one)
		}
		_, err := state.PeerCertificates[0].Verify(options)
		return err
	}
}

// Transport returns an HTTP transport for rare requests. It keeps no connections, and uses the proxy of the
// environment and the CAs of the machine.
func Transport() *http.Transport {
	return &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: New(), DisableKeepAlives: true}
}
