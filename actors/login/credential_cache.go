package login

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

const (
	cacheTTL        = 10 * time.Minute
	maxCacheEntries = 10_000
)

// credentialCache holds the recent successful SASL/PLAIN authentications. A service that starts a hundred
// clients with one password needs one key derivation, and can still connect while wrong passwords fill the
// Queue.
//
// The cache does not help to guess passwords: a wrong password always misses, so it takes as long as a
// password for an unknown user. An entry is an HMAC of the password and the stored credential, under a key
// that only this process has. A deleted user or a changed password therefore misses too. An attacker who can
// read the memory of the process could test passwords quickly, but could also read them as they arrive.
type credentialCache struct {
	key   []byte
	until *lru.Cache[[sha256.Size]byte, time.Time] // The expirable LRU would start a goroutine that never ends.
}

func newCredentialCache() *credentialCache {
	key := make([]byte, sha256.Size)
	_, _ = rand.Read(key) // crypto/rand ends the process rather than return an error

	until, _ := lru.New[[sha256.Size]byte, time.Time](maxCacheEntries) // The size is positive.
	return &credentialCache{key: key, until: until}
}

func (r *credentialCache) has(password string, c users.Credential) bool {
	until, _ := r.until.Get(r.hash(password, c))
	return time.Now().Before(until)
}

func (r *credentialCache) add(password string, c users.Credential) {
	r.until.Add(r.hash(password, c), time.Now().Add(cacheTTL))
}

// hash returns the cache key. It needs no user name: salts are random, so a credential identifies its user.
func (r *credentialCache) hash(password string, c users.Credential) [sha256.Size]byte {
	mac := hmac.New(sha256.New, r.key)
	mac.Write(c.StoredKey) // of a fixed length for each mechanism, so the parts cannot run into each other
	mac.Write(c.ServerKey)
	mac.Write([]byte(password))
	return [sha256.Size]byte(mac.Sum(nil))
}
