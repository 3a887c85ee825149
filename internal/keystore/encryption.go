package keystore

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/hmac"
	"crypto/sha1"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"hash"
)

const (
	oidPBES2  = "1.2.840.113549.1.5.13"
	oidPBMAC1 = "1.2.840.113549.1.5.14"
)

var errPassword = errors.New("the password is missing or wrong, or the file is damaged")

type blockCipher struct {
	keyBytes int
	create   func(key []byte) (cipher.Block, error)
}

// legacyCiphers are the ciphers of RFC 7292, appendix C, that Java 8 and OpenSSL 1 write.
var legacyCiphers = map[string]blockCipher{
	"1.2.840.113549.1.12.1.3": {24, des.NewTripleDESCipher},
	"1.2.840.113549.1.12.1.5": {16, newRC2},
	"1.2.840.113549.1.12.1.6": {5, newRC2},
}

// pbes2Ciphers are those of PBES2, in CBC mode. openssl req encrypts new keys with the last.
var pbes2Ciphers = map[string]blockCipher{
	"2.16.840.1.101.3.4.1.2":  {16, aes.NewCipher},
	"2.16.840.1.101.3.4.1.22": {24, aes.NewCipher},
	"2.16.840.1.101.3.4.1.42": {32, aes.NewCipher},
	"1.2.840.113549.3.7":      {24, des.NewTripleDESCipher},
}

// encryptedKey is the EncryptedPrivateKeyInfo of PKCS #8.
type encryptedKey struct {
	Algorithm pkix.AlgorithmIdentifier
	Encrypted []byte
}

// scheme has the parameters of PBES2 or PBMAC1 (RFC 8018): how a key is derived, and what it is used for.
type scheme struct{ Derivation, Use pkix.AlgorithmIdentifier }

// verifyMAC checks the MacData of a store (RFC 7292, section 4, and RFC 9579).
func verifyMAC(der, message []byte, password string) error {
	var data struct {
		MAC struct {
			Algorithm pkix.AlgorithmIdentifier
			Digest    []byte
		}
		Salt       []byte
		Iterations int `asn1:"optional,default:1"`
	}
	if !parses(der, &data) {
		return errDamaged
	}
	if data.MAC.Algorithm.Algorithm.String() == oidPBMAC1 {
		return verifyPBMAC1(data.MAC.Algorithm.Parameters.FullBytes, message, data.MAC.Digest, password)
	}
	newHash := digests[data.MAC.Algorithm.Algorithm.String()]
	if newHash == nil {
		return unsupported(data.MAC.Algorithm.Algorithm)
	}
	if err := checkIterations(data.Iterations); err != nil {
		return err
	}
	for _, encoded := range legacyPasswords(password) {
		key := legacyKey(newHash, forMAC, encoded, data.Salt, data.Iterations, newHash().Size())
		if hasMAC(newHash, key, message, data.MAC.Digest) {
			return nil
		}
	}
	return errPassword
}

func verifyPBMAC1(der, message, digest []byte, password string) error {
	// A short key would let a forger guess the MAC (RFC 9579, section 9), and no hash has use for a long one.
	const minKeyBytes, maxKeyBytes = 20, 64
	var parameters scheme
	if !parses(der, &parameters) {
		return errDamaged
	}
	newHash := hmacs[parameters.Use.Algorithm.String()]
	if newHash == nil {
		return unsupported(parameters.Use.Algorithm)
	}
	derivation, err := parsePBKDF2(parameters.Derivation)
	if err != nil {
		return err
	}
	if derivation.KeyBytes < minKeyBytes || derivation.KeyBytes > maxKeyBytes {
		return errDamaged
	}
	key, err := derivation.key(password, derivation.KeyBytes)
	if err == nil && !hasMAC(newHash, key, message, digest) {
		return errPassword
	}
	return err
}

func hasMAC(newHash func() hash.Hash, key, message, digest []byte) bool {
	mac := hmac.New(newHash, key)
	mac.Write(message)
	return hmac.Equal(mac.Sum(nil), digest)
}

// decrypt parses the plain text into a value. In a store without a MAC, only the padding and the syntax of
// that text show whether the password is right.
func decrypt(algorithm pkix.AlgorithmIdentifier, encrypted []byte, password string, into any) error {
	decrypters, err := decryptersFor(algorithm, password)
	if err != nil {
		return err
	}
	for _, decrypter := range decrypters {
		size := decrypter.BlockSize()
		if len(encrypted) == 0 || len(encrypted)%size != 0 {
			return errDamaged
		}
		plain := make([]byte, len(encrypted))
		decrypter.CryptBlocks(plain, encrypted)
		last := plain[len(plain)-1]
		plain, padded := bytes.CutSuffix(plain, bytes.Repeat([]byte{last}, int(last)))
		if padded && last >= 1 && int(last) <= size && parses(plain, into) {
			return nil
		}
	}
	return errPassword
}

// decryptersFor returns a decrypter for each way in which the algorithm may encode the password.
func decryptersFor(algorithm pkix.AlgorithmIdentifier, password string) ([]cipher.BlockMode, error) {
	if algorithm.Algorithm.String() == oidPBES2 {
		decrypter, err := pbes2Decrypter(algorithm.Parameters.FullBytes, password)
		return []cipher.BlockMode{decrypter}, err
	}
	legacy, known := legacyCiphers[algorithm.Algorithm.String()]
	if !known {
		return nil, unsupported(algorithm.Algorithm)
	}
	var parameters struct {
		Salt       []byte
		Iterations int
	}
	if !parses(algorithm.Parameters.FullBytes, &parameters) {
		return nil, errDamaged
	}
	if err := checkIterations(parameters.Iterations); err != nil {
		return nil, err
	}
	var decrypters []cipher.BlockMode
	for _, encoded := range legacyPasswords(password) {
		derive := func(purpose byte, size int) []byte {
			return legacyKey(sha1.New, purpose, encoded, parameters.Salt, parameters.Iterations, size)
		}
		block, err := legacy.create(derive(forCipher, legacy.keyBytes))
		if err != nil {
			return nil, err
		}
		decrypters = append(decrypters, cipher.NewCBCDecrypter(block, derive(forIV, block.BlockSize())))
	}
	return decrypters, nil
}

func pbes2Decrypter(der []byte, password string) (cipher.BlockMode, error) {
	var parameters scheme
	if !parses(der, &parameters) {
		return nil, errDamaged
	}
	chosen, known := pbes2Ciphers[parameters.Use.Algorithm.String()]
	if !known {
		return nil, unsupported(parameters.Use.Algorithm)
	}
	key, err := deriveKey(parameters.Derivation, password, chosen.keyBytes)
	if err != nil {
		return nil, err
	}
	block, err := chosen.create(key)
	if err != nil {
		return nil, err
	}
	iv := parameters.Use.Parameters
	if iv.Tag != asn1.TagOctetString || len(iv.Bytes) != block.BlockSize() {
		return nil, errDamaged
	}
	return cipher.NewCBCDecrypter(block, iv.Bytes), nil
}
