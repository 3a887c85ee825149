package login

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/subtle"
	"math/big"
	"slices"

	"github.com/xdg-go/scram"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// Iterations is the default PBKDF2 iteration count of a SCRAM credential. It is Kafka's default and minimum.
const Iterations = 4096

var hashes = map[users.Mechanism]scram.HashGeneratorFcn{
	users.SHA256: scram.SHA256,
	users.SHA512: scram.SHA512,
}

// NewCredential derives the SCRAM credential that the cluster stores for a password, with a random salt. It
// takes a millisecond or more.
func NewCredential(password string, m users.Mechanism) (users.Credential, error) {
	random := make([]byte, 32)
	_, _ = rand.Read(random) // crypto/rand ends the process rather than return an error
	return derive(password, saltOf(random), Iterations, m)
}

// saltOf formats random bytes like the salts of Kafka's tools: 130 bits in base 36. Decoy salts that looked
// different would reveal which users exist.
func saltOf(random []byte) []byte {
	number := new(big.Int).SetBytes(random)
	return []byte(number.Rsh(number, uint(8*len(random)-130)).Text(36))
}

// storedKey derives the SCRAM StoredKey of a password (RFC 5802, section 3). It implements PBKDF2 itself,
// because crypto/pbkdf2 would occupy a CPU for milliseconds. This loop calls yield every few microseconds,
// so that other goroutines can run.
func storedKey(password string, salt []byte, iterations int32, m users.Mechanism, yield func()) []byte {
	const stride = 16 // iterations, of about a microsecond
	function := hmac.New(hashes[m], []byte(password))
	function.Write(salt)
	function.Write([]byte{0, 0, 0, 1}) // the number of the only block
	last := function.Sum(nil)
	salted := slices.Clone(last)
	for n := int32(1); n < iterations; n++ {
		function.Reset()
		function.Write(last)
		last = function.Sum(last[:0])
		subtle.XORBytes(salted, salted, last)
		if n%stride == 0 {
			yield()
		}
	}
	client := hmac.New(hashes[m], salted)
	client.Write([]byte("Client Key"))
	stored := hashes[m]()
	stored.Write(client.Sum(nil))
	return stored.Sum(nil)
}

func derive(password string, salt []byte, iterations int32, m users.Mechanism) (users.Credential, error) {
	client, err := hashes[m].NewClientUnprepped("", password, "") // no SASLprep, as in Kafka
	if err != nil {
		return users.Credential{}, err
	}
	factors := scram.KeyFactors{Salt: string(salt), Iters: int(iterations)}
	stored, err := client.GetStoredCredentialsWithError(factors)
	if err != nil {
		return users.Credential{}, err
	}
	return users.Credential{
		Salt: salt, Iterations: iterations, StoredKey: stored.StoredKey, ServerKey: stored.ServerKey,
	}, nil
}
