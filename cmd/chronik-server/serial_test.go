package main

import (
	"crypto/x509"
	"testing"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// Package tls parses the certificates of a handshake with x509.ParseCertificate, under the settings in main.go.
func TestHandshakesAcceptNegativeSerialNumbers(t *testing.T) {
	file, err := pemfile.Read("../../internal/pemfile/testdata/negative.pem")
	if err != nil {
		t.Fatal(err)
	}
	all, err := file.Certificates()
	if err == nil {
		_, err = x509.ParseCertificate(all[0].Raw)
	}
	if err != nil {
		t.Error(err)
	}
}
