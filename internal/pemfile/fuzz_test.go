package pemfile

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/authority"
)

// fuzzPair returns a certificate and its key as PEM.
func fuzzPair(f *testing.F) (cert, key []byte) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		f.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "kafka"}, DNSNames: []string{"kafka.example"},
		NotBefore: time.Unix(0, 0), NotAfter: time.Unix(1<<33, 0),
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		f.Fatal(err)
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		f.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded})
}

// FuzzPair reads any file as a certificate with its key: it is taken with the key that belongs to it, or refused in
// words that hold nothing of a key.
func FuzzPair(f *testing.F) {
	cert, key := fuzzPair(f)
	f.Add(append(bytes.Clone(cert), key...))
	f.Add(append(bytes.Clone(key), cert...))
	f.Add(key)
	f.Add([]byte("\xff\xfe-\x00-\x00"))
	f.Add([]byte("-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nAAAA\n" +
		"-----END RSA PRIVATE KEY-----\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		one := File{Path: "fuzz.pem", Text: text}
		pair, err := ParseKeyPair(one, one, time.Unix(1<<30, 0))
		if err == nil {
			if !IsKeyOf(pair.Key, pair.Chain[0]) {
				t.Error("the key does not belong to the certificate")
			}
			return
		}
		blocks, _ := one.blocks()
		for _, block := range blocks {
			if len(block.der) > 8 && strings.Contains(err.Error(), string(block.der)) {
				t.Errorf("%q quotes the file", err)
			}
		}
	})
}

// FuzzSavedOnWindows reads any file as it is and as Windows saves it: with a mark at the beginning, and other ends of
// lines. Both have the same in them.
func FuzzSavedOnWindows(f *testing.F) {
	cert, key := fuzzPair(f)
	f.Add(append(bytes.Clone(cert), key...))
	f.Add([]byte("-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nAAAA\n" +
		"-----END RSA PRIVATE KEY-----\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if bytes.ContainsAny(text, "\r\ufeff") || len(text) > 0 && text[0] >= 0xfe {
			return // it was saved there
		}
		saved := append([]byte("\ufeff"), bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n"))...)
		got, gotErr := File{Path: "fuzz.pem", Text: saved}.blocks()
		want, wantErr := File{Path: "fuzz.pem", Text: text}.blocks()
		if len(got) != len(want) || (gotErr == nil) != (wantErr == nil) {
			t.Fatalf("got %d blocks and %v of what Windows saved, want %d and %v", len(got), gotErr, len(want), wantErr)
		}
		for i := range want {
			if got[i].label != want[i].label || !bytes.Equal(got[i].der, want[i].der) {
				t.Errorf("block %d differs", i+1)
			}
		}
	})
}

func FuzzRevocationLists(f *testing.F) {
	list := authority.New(f, "Root").Revoke()
	block, _ := pem.Decode(list)
	f.Add(list)
	f.Add(block.Bytes)
	f.Fuzz(func(t *testing.T, text []byte) {
		if lists, err := (File{Text: text}).RevocationLists(); err == nil && len(lists) == 0 {
			t.Error("a file without a list is accepted")
		}
	})
}
