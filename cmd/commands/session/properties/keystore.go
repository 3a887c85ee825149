package properties

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"strings"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"
)

// passwords open a key store or a trust store.
type passwords struct {
	store, key  string
	withoutKeys bool // Only the certificates are needed.
}

const (
	jksMagic    = "\xfe\xed\xfe\xed"
	derSequence = "\x30"
)

var errKeyPassword = errors.New("the key cannot be decrypted: ssl.key.password is missing or wrong, " +
	"or the cipher is not one of PBES2")

// toPEM converts JKS, PKCS12 and PEM to PEM with unencrypted keys.
func (p passwords) toPEM(content []byte) ([]byte, error) {
	if bytes.HasPrefix(content, []byte(jksMagic)) {
		return p.fromJKS(content)
	}
	if _, err := x509.ParseCertificate(content); err == nil {
		return appendPEM(nil, "CERTIFICATE", content), nil
	}
	if bytes.HasPrefix(content, []byte(derSequence)) && !pemBoundary.Match(content) {
		return p.fromPKCS12(content)
	}
	for block, rest := pem.Decode(content); block != nil && !p.withoutKeys; block, rest = pem.Decode(rest) {
		if block.Type == "ENCRYPTED PRIVATE KEY" {
			key, err := pkcs8.ParsePKCS8PrivateKey(block.Bytes, []byte(p.key))
			if err != nil {
				return nil, errKeyPassword
			}
			return appendKey(append(content, '\n'), key)
		}
	}
	return content, nil
}

func (p passwords) fromJKS(content []byte) (text []byte, err error) {
	store := keystore.New(keystore.WithOrderedAliases())
	// Like Java, accept a trust store without its password, which only the final digest needs.
	if err := store.Load(bytes.NewReader(content), []byte(p.store)); err != nil &&
		!(p.withoutKeys && p.store == "" && strings.Contains(err.Error(), "invalid digest")) {
		return nil, errors.New("the password of the JKS store is missing or wrong, or the file is damaged")
	}
	for _, alias := range store.Aliases() {
		if trusted, err := store.GetTrustedCertificateEntry(alias); err == nil {
			text = appendPEM(text, "CERTIFICATE", trusted.Certificate.Content)
			continue
		}
		chain, _ := store.GetPrivateKeyEntryCertificateChain(alias) // There is no third kind of entry.
		if p.withoutKeys {
			chain = chain[:min(1, len(chain))] // Java does not trust the issuers of a key's certificate.
		} else if entry, err := store.GetPrivateKeyEntry(alias, []byte(cmp.Or(p.key, p.store))); err == nil {
			text = appendPEM(text, "PRIVATE KEY", entry.PrivateKey)
		} else {
			return nil, errors.New("ssl.key.password is missing or wrong")
		}
		for _, one := range chain {
			text = appendPEM(text, "CERTIFICATE", one.Content)
		}
	}
	return text, nil
}

func (p passwords) fromPKCS12(content []byte) (text []byte, err error) {
	key, leaf, certificates, err := pkcs12.DecodeChain(content, p.store)
	if err == nil {
		text, err = appendKey(appendPEM(nil, "CERTIFICATE", leaf.Raw), key)
	} else if p.withoutKeys {
		certificates, err = pkcs12.DecodeTrustStore(content, p.store)
	}
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		return nil, errors.New("the password of the PKCS12 store is missing or wrong")
	}
	if err != nil {
		return nil, errors.New("the PKCS12 store is damaged, or has neither exactly one key nor only trusted " +
			"certificates; openssl pkcs12 converts it to PEM")
	}
	for _, one := range certificates {
		text = appendPEM(text, "CERTIFICATE", one.Raw)
	}
	return text, nil
}

func appendKey(text []byte, key any) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return appendPEM(text, "PRIVATE KEY", der), err
}

func appendPEM(text []byte, label string, der []byte) []byte {
	return append(text, pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der})...)
}
