package users

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"hash"
)

// FromSalted derives a credential from a salted password. The salted password must not be stored, because
// it is enough to authenticate.
func FromSalted(m Mechanism, salted, salt []byte, iterations int32) Credential {
	stored := m.hash()()
	stored.Write(m.mac(salted, "Client Key"))
	return Credential{
		Salt: salt, Iterations: iterations, StoredKey: stored.Sum(nil), ServerKey: m.mac(salted, "Server Key"),
	}
}

func (m Mechanism) mac(key []byte, text string) []byte {
	mac := hmac.New(m.hash(), key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// hash returns the hash function of a mechanism; that of an unknown one means nothing.
func (m Mechanism) hash() func() hash.Hash {
	if m == SHA512 {
		return sha512.New
	}
	return sha256.New
}
