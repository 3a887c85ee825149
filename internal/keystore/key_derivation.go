package keystore

import (
	"bytes"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509/pkix"
	"encoding/binary"
	"fmt"
	"hash"
	"slices"
	"unicode/utf16"

	"golang.org/x/crypto/scrypt"
)

// A file chooses how much work its password takes, and nothing interrupts that work. So a file that asks for
// more than these limits is refused before the derivation begins.
const (
	maxIterations  = 5_000_000 // This is the limit of Java's PKCS12KeyStore.
	maxScryptBytes = 32 << 20  // This is the limit of OpenSSL.
)

const (
	oidPBKDF2 = "1.2.840.113549.1.5.12"
	oidScrypt = "1.3.6.1.4.1.11591.4.11"
)

var digests = map[string]func() hash.Hash{
	"1.3.14.3.2.26":          sha1.New,
	"2.16.840.1.101.3.4.2.1": sha256.New,
	"2.16.840.1.101.3.4.2.2": sha512.New384,
	"2.16.840.1.101.3.4.2.3": sha512.New,
	"2.16.840.1.101.3.4.2.4": sha256.New224,
	"2.16.840.1.101.3.4.2.5": sha512.New512_224,
	"2.16.840.1.101.3.4.2.6": sha512.New512_256,
}

var hmacs = map[string]func() hash.Hash{
	"1.2.840.113549.2.7":  sha1.New,
	"1.2.840.113549.2.8":  sha256.New224,
	"1.2.840.113549.2.9":  sha256.New,
	"1.2.840.113549.2.10": sha512.New384,
	"1.2.840.113549.2.11": sha512.New,
	"1.2.840.113549.2.12": sha512.New512_224,
	"1.2.840.113549.2.13": sha512.New512_256,
}

func checkIterations(count int) error {
	if count < 1 || count > maxIterations {
		return fmt.Errorf("it asks for %d iterations to derive a key from the password, and 1 to %d are allowed",
			count, maxIterations)
	}
	return nil
}

// deriveKey derives size bytes from a password with PBKDF2 or scrypt (RFC 7914).
func deriveKey(algorithm pkix.AlgorithmIdentifier, password string, size int) ([]byte, error) {
	if algorithm.Algorithm.String() != oidScrypt {
		parameters, err := parsePBKDF2(algorithm)
		if err != nil {
			return nil, err
		}
		return parameters.key(password, size)
	}
	var cost struct {
		Salt    []byte
		N, R, P int
	}
	if !parses(algorithm.Parameters.FullBytes, &cost) || min(cost.N, cost.R, cost.P) < 1 {
		return nil, errDamaged
	}
	n, r, p := float64(cost.N), float64(cost.R), float64(cost.P) // Products of floats do not wrap.
	if 128*r*(n+p) > maxScryptBytes || n*r*p > maxIterations {
		return nil, fmt.Errorf("it asks for more than %d MiB or %d iterations to derive a key from the password",
			maxScryptBytes>>20, maxIterations)
	}
	return scrypt.Key([]byte(password), cost.Salt, cost.N, cost.R, cost.P, size)
}

type pbkdf2Parameters struct {
	Salt       []byte
	Iterations int
	KeyBytes   int                      `asn1:"optional"`
	HMAC       pkix.AlgorithmIdentifier `asn1:"optional"`
}

func parsePBKDF2(algorithm pkix.AlgorithmIdentifier) (parameters pbkdf2Parameters, err error) {
	if algorithm.Algorithm.String() != oidPBKDF2 {
		return parameters, unsupported(algorithm.Algorithm)
	}
	if !parses(algorithm.Parameters.FullBytes, &parameters) {
		return parameters, errDamaged
	}
	return parameters, checkIterations(parameters.Iterations)
}

func (p pbkdf2Parameters) key(password string, size int) ([]byte, error) {
	newHash := sha1.New
	if id := p.HMAC.Algorithm; id != nil {
		if newHash = hmacs[id.String()]; newHash == nil {
			return nil, unsupported(id)
		}
	}
	return pbkdf2.Key(newHash, password, p.Salt, p.Iterations, size)
}

// The purposes of a legacy key are those of RFC 7292, appendix B.3.
const forCipher, forIV, forMAC = 1, 2, 3

// legacyPasswords returns a password in UTF-16 with a terminator (RFC 7292, appendix B.1). Some programs
// leave the terminator out if the password is empty, so that one has two encodings.
func legacyPasswords(password string) [][]byte {
	if password == "" {
		return [][]byte{{0, 0}, nil}
	}
	var encoded []byte
	for _, unit := range utf16.Encode([]rune(password + "\x00")) {
		encoded = binary.BigEndian.AppendUint16(encoded, unit)
	}
	return [][]byte{encoded}
}

// legacyKey derives size bytes from a password, as RFC 7292 does in appendix B.2.
func legacyKey(newHash func() hash.Hash, purpose byte, password, salt []byte, iterations, size int) []byte {
	h := newHash()
	blockBytes := h.BlockSize()
	input := slices.Concat(fillBlocks(salt, blockBytes), fillBlocks(password, blockBytes))
	var key []byte
	for len(key) < size {
		sum := slices.Concat(fillBlocks([]byte{purpose}, blockBytes), input)
		for range iterations {
			h.Reset()
			h.Write(sum)
			sum = h.Sum(sum[:0])
		}
		key = append(key, sum...)
		addend := fillBlocks(sum, blockBytes)
		for block := range slices.Chunk(input, blockBytes) { // Each block grows by the addend plus one.
			carry := 1
			for i := blockBytes - 1; i >= 0; i-- {
				carry += int(block[i]) + int(addend[i])
				block[i], carry = byte(carry), carry>>8
			}
		}
	}
	return key[:size]
}

// fillBlocks repeats a pattern up to the end of the block in which it ends.
func fillBlocks(pattern []byte, blockBytes int) []byte {
	if len(pattern) == 0 {
		return nil
	}
	size := (len(pattern) + blockBytes - 1) / blockBytes * blockBytes
	return bytes.Repeat(pattern, size/len(pattern)+1)[:size]
}
