package tlspolicy

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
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

// Transport returns an HTTP transport for rare requests. It keeps no connections, and uses the proxy of the
// environment and the CAs of the machine.
func Transport() *http.Transport {
	return &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: New(), DisableKeepAlives: true}
}
