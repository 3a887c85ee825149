package pages

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/login"
)

// signOnTime is how long a person may take at the provider.
const signOnTime = 15 * time.Minute

// pendingSignOn is what the console needs again when a browser returns from the provider.
type pendingSignOn struct {
	login.AuthRequest
	ReturnTo string
	Expires  int64 // in seconds since 1970
}

// stateCipher turns a pendingSignOn into the parameter "state" and back. The node therefore stores nothing
// for a browser that has not logged in, and a flood of sign-ons cannot displace anybody's.
//
// A state can be read only by this process, for the same provider, and together with the browser's cookie.
// It needs no protection against replay: the provider redeems a code once, and PKCE ties a code to its state.
type stateCipher struct{ aead cipher.AEAD }

func newStateCipher() stateCipher {
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // It never returns an error.
	block, err := aes.NewCipher(secret)
	if err != nil {
		panic("BUG: AES refuses a key of 32 bytes: " + err.Error())
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic("BUG: GCM refuses AES: " + err.Error())
	}
	return stateCipher{aead}
}

func (c stateCipher) seal(pending pendingSignOn, provider, cookie string) string {
	plain, _ := json.Marshal(pending) // Texts and numbers cannot fail.
	return base64.RawURLEncoding.EncodeToString(c.aead.Seal(nil, nil, plain, stateBinding(provider, cookie)))
}

func (c stateCipher) open(state, provider, cookie string) (pending pendingSignOn, err error) {
	if cookie == "" {
		return pending, errors.New("the cookie for the state is missing, expired or for another host")
	}
	sealed, err := base64.RawURLEncoding.DecodeString(state)
	if err != nil {
		return pending, errors.New("the state is malformed")
	}
	plain, err := c.aead.Open(nil, nil, sealed, stateBinding(provider, cookie))
	if err != nil || json.Unmarshal(plain, &pending) != nil {
		return pending, errors.New("the state was not issued to this browser by this node since its start")
	}
	if time.Now().Unix() > pending.Expires {
		return pending, errors.New("the state has expired")
	}
	return pending, nil
}

func stateBinding(provider, cookie string) []byte { return []byte(provider + "\x00" + cookie) }
