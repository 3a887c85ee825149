package login

import (
	"crypto/hmac"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"strings"

	"github.com/xdg-go/scram"
)

var (
	errMalformedFinal = errors.New("the client-final-message is malformed")
	errChannelBinding = errors.New("the channel binding differs from the client-first-message")
	errWrongNonce     = errors.New("the nonce differs from the server's nonce")
	errWrongProof     = errors.New("the client proof is wrong")
)

// scramChallenge is the state of a SCRAM exchange after the server-first-message. It verifies the client's
// proof in the place of the SCRAM library, which accepts only one spelling of the nonce. The message cannot
// be corrected for the library, because the proof signs it as the client has sent it.
type scramChallenge struct {
	hash        scram.HashGeneratorFcn
	credential  scram.StoredCredentials
	clientFirst string // has been parsed by the library, so it has at least four fields
	serverFirst string
}

// verify checks a client-final-message and returns the server-final-message (RFC 5802, section 3).
func (c *scramChallenge) verify(clientFinal string) ([]byte, error) {
	first, final := strings.Split(c.clientFirst, ","), strings.Split(clientFinal, ",")
	if len(final) < 3 {
		return nil, errMalformedFinal
	}
	gs2Header := first[0] + "," + first[1] + ","
	if final[0] != "c="+base64.StdEncoding.EncodeToString([]byte(gs2Header)) {
		return nil, errChannelBinding
	}
	// librdkafka before 2.6.1 puts its own nonce in front of the combined nonce, which begins with it already.
	// The proof still covers the whole combined nonce, so this form cannot be replayed either.
	combined, _, _ := strings.Cut(c.serverFirst, ",")
	repeated := first[3] + strings.TrimPrefix(combined, "r=")
	if final[1] != combined && final[1] != repeated {
		return nil, errWrongNonce
	}
	last := len(final) - 1
	encoded, isProof := strings.CutPrefix(final[last], "p=")
	proof, err := base64.StdEncoding.DecodeString(encoded)
	digest := c.hash()
	if !isProof || err != nil || len(proof) != digest.Size() {
		return nil, errMalformedFinal
	}
	authMessage := c.clientFirst[len(gs2Header):] + "," + c.serverFirst + "," + strings.Join(final[:last], ",")
	clientKey := make([]byte, len(proof))
	subtle.XORBytes(clientKey, proof, c.sign(c.credential.StoredKey, authMessage))
	digest.Write(clientKey)
	if !hmac.Equal(digest.Sum(nil), c.credential.StoredKey) {
		return nil, errWrongProof
	}
	return base64.StdEncoding.AppendEncode([]byte("v="), c.sign(c.credential.ServerKey, authMessage)), nil
}

func (c *scramChallenge) sign(key []byte, message string) []byte {
	mac := hmac.New(c.hash, key)
	mac.Write([]byte(message))
	return mac.Sum(nil)
}
