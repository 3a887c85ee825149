package pki

import (
	"bytes"
	"cmp"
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
	"strings"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
)

const (
	certSuffix = ".pem"
	keySuffix  = ".key"
	// temporaryPrefix begins the name of a file that is still being written.
	temporaryPrefix = ".chronik-cert-"
)

// Directory is the locked directory of a CA.
type Directory struct {
	path   string
	handle *os.File
	now    time.Time
	cas    []*x509.Certificate // those of ca.pem; none before CreateCA, and two during a replacement
}

// Create is Open for a directory that may not exist yet, and may have no CA yet.
func Create(path string, now time.Time) (*Directory, error) {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, err
	}
	return lock(path, now)
}

// Open waits until no other process uses the directory, and reads its CAs. It is an error if there is none.
// Validity periods are counted from now.
func Open(path string, now time.Time) (*Directory, error) {
	if _, err := os.Stat(filepath.Join(path, caFile)); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("there is no CA in %s; cert ca creates one, and --dir names another folder", path)
	}
	return lock(path, now)
}

func lock(path string, now time.Time) (*Directory, error) {
	handle, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	// NFS may refuse the lock. Without it, writes are still atomic and no key is overwritten.
	_ = syscall.Flock(int(handle.Fd()), syscall.LOCK_EX)
	d := &Directory{path: path, handle: handle, now: now}
	if err := d.readCAs(); err != nil {
		d.Close()
		return nil, err
	}
	return d, nil
}

// Close releases the lock.
func (d *Directory) Close() {
	_ = d.handle.Close() // Each change has been synced already.
}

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
	// A link, unlike a rename, fails if the name exists.
	return key, d.write(path, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600, os.Link)
}

// writeCertificates creates or replaces a file of certificates.
func (d *Directory) writeCertificates(path string, certificates ...*x509.Certificate) error {
	switch earlier, err := pemfile.ReadRegular(path); {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case bytes.Contains(earlier.Text, []byte("PRIVATE KEY")):
		return fmt.Errorf("%s also has a private key, so it is not replaced; move the key to a file of its own",
			path)
	}
	var text []byte
	for _, one := range certificates {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: one.Raw})...)
	}
	return d.write(path, text, 0o644, os.Rename)
}

// write syncs text to a temporary file, and has publish give that file its name.
func (d *Directory) write(
	path string, text []byte, mode fs.FileMode, publish func(from, to string) error,
) error {
	temporary, err := os.CreateTemp(d.path, temporaryPrefix)
	if err == nil {
		_, err = temporary.Write(text)
		err = cmp.Or(err, temporary.Chmod(mode), temporary.Sync(), temporary.Close())
	}
	if err == nil {
		err = publish(temporary.Name(), path)
	}
	if err = cmp.Or(err, d.removeTemporaryFiles(), d.handle.Sync()); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// removeTemporaryFiles also removes those of interrupted operations, which may be copies of keys.
func (d *Directory) removeTemporaryFiles() error {
	entries, err := os.ReadDir(d.path)
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), temporaryPrefix) {
			err = cmp.Or(err, os.Remove(d.file(entry.Name())))
		}
	}
	return err
}
