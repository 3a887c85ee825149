//go:build linux

package main

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"
)

// tlsScenarios are the base cases on encrypted listeners.
func tlsScenarios() []scenario {
	metrics := []metric{
		{figure: "throughput", unit: "MiB/s", higherIsBetter: true}, {figure: "broker CPU", unit: "ms/MiB"},
		{figure: "client CPU", unit: "ms/MiB"}, {figure: "peak RSS", unit: "MiB"},
	}
	produces, consumes := overTLS(base.run), overTLS(consume)
	return []scenario{
		{
			name: "produce-tls", about: base.String() + ", over TLS", on: single, metrics: metrics,
			run: produces,
		},
		{
			name: "consume-tls", about: "all records from the start, over TLS", on: single, metrics: metrics,
			fixture: readFixture, run: consumes,
		},
	}
}

// overTLS has the clients of a scenario use the encrypted listeners.
func overTLS(plain runFunc) runFunc {
	return func(ctx context.Context, b *bench, s *system) (figures, error) {
		encrypted := *s
		encrypted.ca = b.certificate
		return plain(ctx, b, &encrypted)
	}
}

// certificate creates a self-signed certificate for loopback, and returns the PEM file with it and its key.
func certificate(dir string) (string, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return "", err
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "bench"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(0, 1, 0),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return "", err
	}
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return "", err
	}
	text := bytes.Join([][]byte{
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}),
	}, nil)
	path := filepath.Join(dir, "broker.pem")
	return path, os.WriteFile(path, text, 0o600)
}
