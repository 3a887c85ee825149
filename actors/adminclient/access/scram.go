package access

import (
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"hash"
	"math/big"

	"github.com/twmb/franz-go/pkg/kadm"
)

// scramIterations is the SCRAM iteration count. It is Kafka's default, which all clients accept.
const scramIterations = 4096

// mechanisms lists the SCRAM mechanisms with their hash functions.
var mechanisms = []struct {
	mechanism kadm.ScramMechanism
	hash      func() hash.Hash
	size      int
}{
	{kadm.ScramSha256, sha256.New, sha256.Size},
	{kadm.ScramSha512, sha512.New, sha512.Size},
}

// salted derives the SCRAM credential for a password. The salt has the format of Kafka's tools, 130 bits as
// text, so that it looks like the decoy salts that a broker sends for unknown users.
func salted(user, password string, of kadm.ScramMechanism) (kadm.UpsertSCRAM, error) {
	bits, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 130))
	if err != nil {
		return kadm.UpsertSCRAM{}, err
	}
	one := kadm.UpsertSCRAM{User: user, Mechanism: of, Iterations: scramIterations, Salt: []byte(bits.Text(36))}
	for _, known := range mechanisms {
		if known.mechanism == of {
			one.SaltedPassword, err = pbkdf2.Key(known.hash, password, one.Salt, scramIterations, known.size)
		}
	}
	return one, err
}
