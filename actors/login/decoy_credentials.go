package login

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha512"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// decoys derives fake SCRAM credentials for unknown users, to prevent user enumeration. The same name always
// gets the same credential, as a real user would.
type decoys struct {
	own    []byte // a random key, used if shared returns none
	shared func() []byte
}

func newDecoys(shared func() []byte) decoys {
	own := make([]byte, sha512.Size)
	_, _ = rand.Read(own) // crypto/rand ends the process rather than return an error
	return decoys{own: own, shared: shared}
}

func (s decoys) credential(name string, m users.Mechanism) users.Credential {
	size := hashes[m]().Size()
	return users.Credential{
		Salt:       saltOf(s.derive("salt", name, m)),
		Iterations: Iterations,
		StoredKey:  s.derive("stored key", name, m)[:size],
		ServerKey:  s.derive("server key", name, m)[:size],
	}
}

// derive returns 64 bytes that are unpredictable without the secret.
func (s decoys) derive(purpose, name string, m users.Mechanism) []byte {
	secret := s.own
	if s.shared != nil {
		if shared := s.shared(); len(shared) > 0 {
			secret = shared
		}
	}
	mac := hmac.New(sha512.New, secret)
	mac.Write([]byte("chronik login\x00" + purpose + "\x00" + m.String() + "\x00" + name))
	return mac.Sum(nil)
}
