package access

import (
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"math/big"

	"github.com/twmb/franz-go/pkg/kadm"
)

// scramIterations is the SCRAM iteration count. It is Kafka's default, which all clients accept.
const scramIterations = 4096

// salted derives the SCRAM credential for a password. The salt has the format of Kafka's tools, 130 bits as
// text, so that it looks like the decoy salts that a broker sends for unknown users.
func salted(user, password string, of kadm.ScramMechanism) (kadm.UpsertSCRAM, error) {
	bits, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 130))
	if err != nil {
		return kadm.UpsertSCRAM{}, err
	}
	one := kadm.UpsertSCRAM{User: user, Mechanism: of, Iterations: scramIterations, Salt: []byte(bits.Text(36))}
	newHash := sha256.New
	if of == kadm.ScramSha512 {
		newHash = sha512.New
	}
	one.SaltedPassword, err = pbkdf2.Key(newHash, password, one.Salt, scramIterations, newHash().Size())
	return one, err
}
