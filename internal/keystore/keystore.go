package keystore

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/textfile"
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
		if recover() != nil { // The JKS library does not check the length of an encrypted key.
			err = fmt.Errorf("%s: an encrypted entry is damaged", file.Path)
		}
	}()
	switch {
	case bytes.HasPrefix(file.Text, []byte(jksMagic)):
		file.Text, err = fromJKS(file.Text, passwords, wanted)
	case isPKCS12(file.Text):
		file.Text, err = fromPKCS12(file.Text, passwords, wanted)
	case wanted == keysAndCertificates && passwords != Passwords{}:
		file.Text, err = decryptKeys(file, passwords)
	}
	if err != nil {
		return file, fmt.Errorf("%s: %w", file.Path, err)
	}
	return file, nil
}

// decryptKeys returns the text of a PEM file, followed by those of its keys that a password decrypts.
func decryptKeys(file pemfile.File, passwords Passwords) ([]byte, error) {
	var decrypted []byte
	var failure error
	for _, encrypted := range file.EncryptedKeys() {
		if der, err := (entry{der: encrypted, encrypted: true}).privateKey(passwords); err != nil {
			failure = fmt.Errorf("the key cannot be decrypted: %w", err)
		} else {
			decrypted = appendPEM(decrypted, "PRIVATE KEY", der)
		}
	}
	if decrypted == nil {
		return file.Text, failure
	}
	text, err := textfile.Decode(bytes.TrimRight(file.Text, "\x00"))
	if err != nil { // The zero bytes at the end may belong to UTF-16.
		text, err = textfile.Decode(file.Text)
	}
	return slices.Concat(text, []byte("\n"), decrypted), err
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
