package pemfile

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"
)

// KeyPair is a private key with its certificate.
type KeyPair struct {
	Key crypto.Signer
	// Chain has the certificate of the key, then its issuer, and so on, as far as the file has them.
	// Cross-signed issuers that lead to other roots come last.
	Chain []*x509.Certificate
}

// LoadKeyPair reads a certificate and its key. An empty keyPath means that the key is in certPath.
func LoadKeyPair(certPath, keyPath string) (tls.Certificate, error) {
	cert, err := Read(certPath)
	key := cert
	if err == nil && keyPath != "" && keyPath != certPath {
		key, err = Read(keyPath)
	}
	if err != nil {
		return tls.Certificate{}, err
	}
	pair, err := ParseKeyPair(cert, key, time.Now())
	if err != nil {
		return tls.Certificate{}, err
	}
	return pair.TLS(), nil
}

// ParseKeyPair finds a key and the certificates that belong to it. Where the files offer a choice, it takes
// the certificates that are valid at now, and of those the ones that last longest. Expiry is no error.
func ParseKeyPair(cert, key File, now time.Time) (KeyPair, error) {
	certificates, err := cert.Certificates()
	if err != nil {
		return KeyPair{}, err
	}
	signers, err := key.Keys()
	if err != nil {
		return KeyPair{}, err
	}
	first := certificates[0]
	sortByPreference(certificates, now)
	var best KeyPair
	for _, one := range certificates {
		i := slices.IndexFunc(signers, func(signer crypto.Signer) bool { return IsKeyOf(signer, one) })
		// A file that also has the key of the CA does not mean that the CA's certificate is to be presented.
		if i >= 0 && (best.Key == nil || best.Chain[0].IsCA && !one.IsCA) {
			best = KeyPair{Key: signers[i], Chain: chainOf(one, certificates, now)}
		}
	}
	if best.Key == nil {
		return KeyPair{}, fmt.Errorf("the key in %s does not belong to the certificate in %s (%s)",
			key.Path, cert.Path, Describe(first))
	}
	return best, nil
}

// TLS returns the pair as package tls takes it.
func (p KeyPair) TLS() tls.Certificate {
	pair := tls.Certificate{PrivateKey: p.Key, Leaf: p.Chain[0]}
	for i, one := range p.Chain {
		// A root need not be sent, and one with a negative serial number fails the handshakes of Go clients.
		if i == 0 || one.SerialNumber.Sign() >= 0 || !Signed(one, one) {
			pair.Certificate = append(pair.Certificate, one.Raw)
		}
	}
	return pair
}

// EncryptedKeys returns the DER of each private key that the file has in encrypted PKCS #8.
func (f File) EncryptedKeys() (keys [][]byte) {
	blocks, _ := f.blocks() // A file without blocks has no keys.
	for _, b := range blocks {
		if b.cipher != nil {
			keys = append(keys, b.cipher)
		}
	}
	return keys
}

// Keys returns the usable private keys of the file. There is at least one, or an error.
func (f File) Keys() ([]crypto.Signer, error) {
	blocks, err := f.completeBlocks()
	if err != nil {
		return nil, err
	}
	err = fmt.Errorf("%s has no key, only a block %q", f.Path, blocks[0].label)
	if slices.ContainsFunc(blocks, block.isCertificate) {
		err = fmt.Errorf("%s has a certificate but no key", f.Path)
	}
	var signers []crypto.Signer
	for _, one := range blocks {
		if !strings.HasSuffix(one.label, "PRIVATE KEY") {
			continue
		}
		switch signer, ok := parseKey(one.der).(crypto.Signer); {
		case ok:
			signers = append(signers, signer)
		case one.encrypted:
			err = fmt.Errorf("the key in %s is encrypted; write it without a password, "+
				"with openssl pkey -in %s -out NEW-FILE, and let only this program read it", f.Path, f.Path)
		default:
			err = fmt.Errorf("the key in %s (%s) is damaged or of a kind that TLS does not use; "+
				"RSA, ECDSA and Ed25519 keys work", f.Path, one.label)
		}
	}
	if len(signers) == 0 {
		return nil, err
	}
	return signers, nil
}

// parseKey tries the three forms: labels are wrong too often to go by them. It returns nil if none fits.
func parseKey(der []byte) any {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return key
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key
	}
	return nil
}

// IsKeyOf reports whether a certificate is for a key.
func IsKeyOf(signer crypto.Signer, one *x509.Certificate) bool {
	public, ok := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	return ok && public.Equal(one.PublicKey)
}
