package keystore

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"

	"github.com/youmark/pkcs8"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// Passwords open a key store. An empty Key means that the key has the password of the store.
type Passwords struct{ Store, Key string }

// selection says which entries of a store are wanted.
type selection int

const (
	keysAndCertificates selection = iota
	allCertificates
	trustedOnly
	serverCAs
)

// Keys returns the private keys of a file, and what Certificates returns.
func Keys(file pemfile.File, passwords Passwords) (pemfile.File, error) {
	return convert(file, passwords, keysAndCertificates)
}

// Certificates returns all certificates of a file, except for trusted entries that cannot be parsed.
func Certificates(file pemfile.File, password string) (pemfile.File, error) {
	return convert(file, Passwords{Store: password}, allCertificates)
}

// Trusted returns the certificates that Java trusts if the file is its trust store: the trusted entries, and
// the certificate of each key without its issuers. That needs a password only if they are encrypted.
func Trusted(file pemfile.File, password string) (pemfile.File, error) {
	return convert(file, Passwords{Store: password}, trustedOnly)
}

// ServerCAs is Trusted for a client. It also returns the issuers of the key in a PKCS #12 store, which is
// where openssl puts the CA.
func ServerCAs(file pemfile.File, password string) (pemfile.File, error) {
	return convert(file, Passwords{Store: password}, serverCAs)
}

func convert(file pemfile.File, passwords Passwords, wanted selection) (_ pemfile.File, err error) {
	defer func() {
		if recover() != nil { // The libraries do not check the length of an encrypted key.
			err = fmt.Errorf("%s: an encrypted entry is damaged", file.Path)
		}
	}()
	switch {
	case bytes.HasPrefix(file.Text, []byte(jksMagic)):
		file.Text, err = fromJKS(file.Text, passwords, wanted)
	case isPKCS12(file.Text):
		file.Text, err = fromPKCS12(file.Text, passwords, wanted)
	case wanted == keysAndCertificates && passwords != Passwords{}:
		file.Text, err = decryptKeys(file, cmp.Or(passwords.Key, passwords.Store))
	}
	if err != nil {
		return file, fmt.Errorf("%s: %w", file.Path, err)
	}
	return file, nil
}

// decryptKeys returns the text of a PEM file, followed by those of its keys that the password decrypts.
func decryptKeys(file pemfile.File, password string) ([]byte, error) {
	encrypted := file.EncryptedKeys()
	var decrypted []byte
	for _, der := range encrypted {
		if err := checkWork(der); err != nil {
			return nil, fmt.Errorf("the key cannot be decrypted: %w", err)
		}
		if key, err := pkcs8.ParsePKCS8PrivateKey(der, []byte(password)); err == nil {
			if decrypted, err = appendKey(decrypted, key); err != nil {
				return nil, err
			}
		}
	}
	if len(encrypted) > 0 && decrypted == nil {
		return nil, errors.New("the key cannot be decrypted: its password is missing or wrong, or the cipher " +
			"is not one of PBES2")
	}
	return slices.Concat(file.Text, []byte("\n"), decrypted), nil
}

func appendKey(text []byte, key any) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return appendPEM(text, "PRIVATE KEY", der), err
}

// appendTrusted appends a trusted entry. One that cannot be parsed stays among the CAs, where pemfile skips
// and reports it. Otherwise it is left out, because it would make the key of the same store unusable.
func appendTrusted(text, der []byte, wanted selection) []byte {
	block := appendPEM(nil, "CERTIFICATE", der)
	if wanted == keysAndCertificates || wanted == allCertificates {
		if _, err := (pemfile.File{Text: block}).Certificates(); err != nil {
			return text
		}
	}
	return append(text, block...)
}

func appendPEM(text []byte, label string, der []byte) []byte {
	return append(text, pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der})...)
}
