package pki

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/chronik-go/chronik/internal/lockeddir"
	"github.com/chronik-go/chronik/internal/pemfile"
)

const (
	certSuffix = ".pem"
	keySuffix  = ".key"
)

// Directory is the locked directory of a CA.
type Directory struct {
	path    string
	dir     *lockeddir.Dir
	now     time.Time
	cas     []*x509.Certificate // those of ca.pem; none before CreateCA, and two during a replacement
	revoked []*x509.Certificate // those of revoked.crt
}

// Create is Open for a directory that may not exist yet, and may have no CA yet.
func Create(path string, now time.Time) (*Directory, error) {
	dir, err := lockeddir.Make(path)
	if err != nil {
		return nil, err
	}
	d := &Directory{path: path, dir: dir, now: now}
	if err = d.readCAs(); err == nil {
		d.revoked, err = d.readHistory(revokedFile)
	}
	if err != nil {
		d.Close()
		return nil, err
	}
	return d, nil
}

// Open waits until no other process uses the directory, and reads its CAs. It is an error if there is none.
// Validity periods are counted from now.
func Open(path string, now time.Time) (*Directory, error) {
	if _, err := os.Stat(filepath.Join(path, caFile)); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("there is no CA in %s; cert ca creates one, and --dir names another folder", path)
	}
	return Create(path, now)
}

// Close releases the lock.
func (d *Directory) Close() { d.dir.Close() }

func (d *Directory) file(name string) string { return filepath.Join(d.path, name) }

func readCertificates(path string) ([]*x509.Certificate, error) {
	file, err := pemfile.ReadRegular(path)
	if err != nil {
		return nil, err
	}
	return file.Certificates()
}

func readKey(path string) (crypto.Signer, error) {
	file, err := pemfile.ReadRegular(path)
	if err != nil {
		return nil, err
	}
	keys, err := file.Keys()
	if err != nil {
		return nil, err
	}
	return keys[0], nil
}

// readKeyOf returns the key in a file, which has to be that of a certificate.
func readKeyOf(path string, one *x509.Certificate) (crypto.Signer, error) {
	key, err := readKey(path)
	if err == nil && !pemfile.IsKeyOf(key, one) {
		return nil, fmt.Errorf("the key in %s does not belong to the certificate of %s", path,
			pemfile.Describe(one))
	}
	return key, err
}

// ensureKey returns the key in a file, which it creates if there is none.
func (d *Directory) ensureKey(path string) (crypto.Signer, error) {
	if key, err := readKey(path); !errors.Is(err, fs.ErrNotExist) {
		return key, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	return key, d.dir.Create(filepath.Base(path), text, 0o600)
}

// checkReplaceable refuses to lose a key that somebody has added to a file of certificates.
func checkReplaceable(path string) error {
	switch earlier, err := pemfile.ReadRegular(path); {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case bytes.Contains(earlier.Text, []byte("PRIVATE KEY")):
		return fmt.Errorf("%s also has a private key, so it is not replaced; move the key to a file of its own",
			path)
	}
	return nil
}

// writeCertificates creates or replaces a file of certificates.
func (d *Directory) writeCertificates(path string, certificates ...*x509.Certificate) error {
	if err := checkReplaceable(path); err != nil {
		return err
	}
	var text []byte
	for _, one := range certificates {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: one.Raw})...)
	}
	return d.dir.Replace(filepath.Base(path), text, 0o644)
}
