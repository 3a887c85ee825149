package login

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// minRSABits is the size of the smallest modulus that crypto/rsa verifies signatures with.
const minRSABits = 1024

// errNotForSignatures is the reason for dropping an encryption key, which is a normal part of a JWKS.
var errNotForSignatures = errors.New("its use or key_ops says that it is not for signatures")

// jwk is one entry of a JWKS (RFC 7517). It is read as leniently as jose4j, the library of Kafka, reads it.
// The parser of go-jose is not used because it refuses what real providers publish: padded or standard
// base64, coordinates with or without leading zeros, and malformed thumbprints, which verify nothing.
type jwk struct {
	Type       string   `json:"kty"`
	ID         string   `json:"kid"`
	Use        string   `json:"use"`
	Operations []string `json:"key_ops"`
	Algorithm  string   `json:"alg"`
	Chain      []string `json:"x5c"`
	Modulus    string   `json:"n"`
	Exponent   string   `json:"e"`
	Curve      string   `json:"crv"`
	X          string   `json:"x"`
	Y          string   `json:"y"`
	Private    string   `json:"d"`
}

// publicKey is what the public keys of the standard library have in common.
type publicKey interface{ Equal(crypto.PublicKey) bool }

// signingKey is a public key with which an issuer's signatures are verified.
type signingKey struct {
	id, keyType, algorithm string
	public                 publicKey
}

// parseKey reads one entry of a JWKS; remote says that a URL serves it. The result has the key id even with
// an error. No error quotes key material.
func parseKey(entry json.RawMessage, remote bool) (signingKey, error) {
	var k jwk
	err := json.Unmarshal(entry, &k)
	key := signingKey{id: k.ID, keyType: k.Type, algorithm: k.Algorithm}
	wrongType, _ := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case wrongType != nil && wrongType.Field != "":
		return key, fmt.Errorf("its member %s has the wrong JSON type", wrongType.Field)
	case err != nil:
		return key, errors.New("it is no JSON object")
	case !k.isForSignatures():
		return key, errNotForSignatures
	case remote && k.Private != "":
		return key, errors.New("its private part is published, so anybody can sign with it")
	}
	if key.public, err = k.publicKey(); err != nil {
		return key, err
	}
	if k.certifiesOtherThan(key.public) {
		return key, errors.New("its certificate (x5c) is for a different key")
	}
	return key, nil
}

func (k *jwk) isForSignatures() bool {
	if k.Use != "" && k.Use != "sig" {
		return false
	}
	signs := func(operation string) bool { return operation == "verify" || operation == "sign" }
	return len(k.Operations) == 0 || slices.ContainsFunc(k.Operations, signs)
}

func (k *jwk) publicKey() (publicKey, error) {
	switch k.Type {
	case "RSA":
		return k.rsaKey()
	case "EC":
		return k.ecdsaKey()
	case "OKP":
		return k.ed25519Key()
	case "oct":
		return nil, errors.New("it is a symmetric key, so whoever can verify a token can also sign one")
	}
	return nil, fmt.Errorf("its type %s is not supported", quoted(k.Type))
}

func (k *jwk) rsaKey() (publicKey, error) {
	modulus, exponent := decodeInteger(k.Modulus), decodeInteger(k.Exponent)
	switch {
	case modulus.Bit(0) == 0:
		return nil, errors.New("its modulus (n) is missing or malformed")
	case modulus.BitLen() < minRSABits:
		return nil, fmt.Errorf("its modulus has %d bits, fewer than %d", modulus.BitLen(), minRSABits)
	case exponent.Bit(0) == 0 || exponent.BitLen() < 2 || exponent.BitLen() > 31:
		return nil, errors.New("its exponent (e) is missing or malformed")
	}
	return &rsa.PublicKey{N: modulus, E: int(exponent.Int64())}, nil
}

func (k *jwk) ecdsaKey() (publicKey, error) {
	curve := map[string]elliptic.Curve{
		"P-256": elliptic.P256(), "P-384": elliptic.P384(), "P-521": elliptic.P521(),
	}[k.Curve]
	if curve == nil {
		return nil, fmt.Errorf("its curve %s is not supported", quoted(k.Curve))
	}
	bits := curve.Params().BitSize
	point := []byte{4} // This byte marks the uncompressed form of SEC 1.
	for _, coordinate := range []*big.Int{decodeInteger(k.X), decodeInteger(k.Y)} {
		if coordinate.BitLen() > bits {
			return nil, fmt.Errorf("its coordinates are too large for %s", k.Curve)
		}
		point = append(point, coordinate.FillBytes(make([]byte, (bits+7)/8))...)
	}
	key, err := ecdsa.ParseUncompressedPublicKey(curve, point)
	if err != nil {
		return nil, fmt.Errorf("its coordinates are no point of %s", k.Curve)
	}
	return key, nil
}

func (k *jwk) ed25519Key() (publicKey, error) {
	if k.Curve != "Ed25519" {
		return nil, fmt.Errorf("its curve %s is not supported", quoted(k.Curve))
	}
	point := decodeBase64(k.X)
	if len(point) != ed25519.PublicKeySize {
		return nil, errors.New("its point (x) is missing or malformed")
	}
	return ed25519.PublicKey(point), nil
}

// certifiesOtherThan reports whether the first certificate contradicts the key. A certificate that Go cannot
// parse does not count: Java accepts more of them, such as those with a negative serial number.
func (k *jwk) certifiesOtherThan(key publicKey) bool {
	if len(k.Chain) == 0 {
		return false
	}
	certificate, err := x509.ParseCertificate(decodeBase64(k.Chain[0]))
	return err == nil && certificate.PublicKey != nil && !key.Equal(certificate.PublicKey)
}

func decodeInteger(text string) *big.Int { return new(big.Int).SetBytes(decodeBase64(text)) }

// decodeBase64 accepts both alphabets, padding and white space. It returns nil for any other text.
func decodeBase64(text string) []byte {
	text = strings.TrimRight(strings.Join(strings.Fields(text), ""), "=")
	data, err := base64.RawURLEncoding.DecodeString(strings.NewReplacer("+", "-", "/", "_").Replace(text))
	if err != nil {
		return nil
	}
	return data
}
