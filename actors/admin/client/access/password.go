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

// rounds is the SCRAM iteration count. It is Kafka's default, which all clients accept.
const rounds = 4096

// mechanisms are the ways to log in with a password, and how each hashes it.
var mechanisms = []struct {
	mechanism kadm.ScramMechanism
	hash      func() hash.Hash
	size      int
}{
	{kadm.ScramSha256, sha256.New, sha256.Size},
	{kadm.ScramSha512, sha512.New, sha512.Size},
}

// salted returns what the cluster gets of a password for a mechanism. The salt looks like those of Kafka's
// tools, 130 bits as text: a broker that hides which users exist makes up such ones for the others.
func salted(user, password string, of kadm.ScramMechanism) (kadm.UpsertSCRAM, error) {
	bits, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 130))
	if err != nil {
		return kadm.UpsertSCRAM{}, err
	}
	one := kadm.UpsertSCRAM{User: user, Mechanism: of, Iterations: rounds, Salt: []byte(bits.Text(36))}
	for _, known := range mechanisms {
		if known.mechanism == of {
			one.SaltedPassword, err = pbkdf2.Key(known.hash, password, one.Salt, rounds, known.size)
		}
	}
	return one, err
}
