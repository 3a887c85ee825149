package login

import (
	"cmp"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/subtle"
	"encoding/base64"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// In the messages, {C} and {S} are the nonces of client and server, {OLD} is the server's nonce of the previous
// exchange, and {P} is a proof that is right for the signed text.
func TestScramAcceptsExactlyTwoFormsOfTheNonce(t *testing.T) {
	cases := []struct{ name, sent, signed, password, cause string }{
		{name: "RFC 5802", sent: "c=biws,r={C}{S},p={P}"},
		{name: "an extension", sent: "c=biws,r={C}{S},x=y,p={P}"},
		{name: "librdkafka before 2.6.1", sent: "c=biws,r={C}{C}{S},p={P}"},
		{name: "wrong password", sent: "c=biws,r={C}{C}{S},p={P}", password: "other", cause: "wrong password"},
		{name: "proof of another text", sent: "c=biws,r={C}{C}{S},p={P}", signed: "c=biws,r={C}{S}", cause: "wrong password"},
		{name: "previous exchange", sent: "c=biws,r={C}{C}{OLD},p={P}", cause: "nonce"},
		{name: "three times", sent: "c=biws,r={C}{C}{C}{S},p={P}", cause: "nonce"},
		{name: "another prefix", sent: "c=biws,r=ghijkl{C}{S},p={P}", cause: "nonce"},
		{name: "half of the prefix", sent: "c=biws,r=abc{C}{S},p={P}", cause: "nonce"},
		{name: "a suffix", sent: "c=biws,r={C}{C}{S}x,p={P}", cause: "nonce"},
		{name: "repeated at the end", sent: "c=biws,r={C}{S}{C},p={P}", cause: "nonce"},
		{name: "both repeated", sent: "c=biws,r={C}{S}{C}{S},p={P}", cause: "nonce"},
		{name: "no server nonce", sent: "c=biws,r={C}{C},p={P}", cause: "nonce"},
		{name: "no client nonce", sent: "c=biws,r={S},p={P}", cause: "nonce"},
		{name: "another GS2 header", sent: "c=eSws,r={C}{C}{S},p={P}", cause: "channel binding"},
		{name: "no proof", sent: "c=biws,r={C}{C}{S}", cause: "malformed"},
		{name: "an empty proof", sent: "c=biws,r={C}{C}{S},p=", cause: "malformed"},
		{name: "a long proof", sent: "c=biws,r={C}{C}{S},p=AAAA{P}", cause: "malformed"},
		{name: "text after the proof", sent: "c=biws,r={C}{C}{S},p={P},x=y", cause: "malformed"},
	}
	here := newTown()
	here.add(t, "ann", "secret")
	const clientNonce, firstBare = "abcdef", "n=ann,r=abcdef"
	for _, mechanism := range []users.Mechanism{users.SHA256, users.SHA512} {
		credential, _ := here.find("ann", mechanism)
		previous := ""
		for _, c := range cases {
			t.Run(mechanism.String()+"/"+c.name, func(t *testing.T) {
				exchange := begin(t, here.authenticator(), mechanism.String())
				serverFirst, _, err := exchange.Step(t.Context(), []byte("n,,"+firstBare))
				if err != nil {
					t.Fatal(err)
				}
				serverNonce, _, _ := strings.Cut(strings.TrimPrefix(string(serverFirst), "r="+clientNonce), ",")
				fill := strings.NewReplacer("{C}", clientNonce, "{S}", serverNonce, "{OLD}", previous).Replace
				previous = serverNonce
				withoutProof, _, _ := strings.Cut(c.sent, ",p=")
				proof, verifier := scramSignatures(t, mechanism, credential, cmp.Or(c.password, "secret"),
					firstBare+","+string(serverFirst)+","+fill(cmp.Or(c.signed, withoutProof)))
				reply, who, err := exchange.Step(t.Context(), []byte(strings.ReplaceAll(fill(c.sent), "{P}", proof)))
				if c.cause != "" {
					if got := refused(t, who, err, proof).Cause; !strings.Contains(got, c.cause) {
						t.Errorf("got the cause %q, want %q in it", got, c.cause)
					}
				} else if err != nil || who.Principal != "User:ann" || string(reply) != "v="+verifier {
					t.Errorf("got %q, %+v, %v; want v=%s for ann", reply, who, err, verifier)
				}
			})
		}
	}
}

// scramSignatures returns the ClientProof and the ServerSignature of RFC 5802, as a client computes them.
func scramSignatures(t *testing.T, m users.Mechanism, c users.Credential, password, authMessage string,
) (proof, verifier string) {
	sign := func(key []byte, text string) []byte {
		mac := hmac.New(hashes[m], key)
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	storedKey := hashes[m]()
	salted, err := pbkdf2.Key(hashes[m], password, c.Salt, int(c.Iterations), storedKey.Size())
	if err != nil {
		t.Fatal(err)
	}
	key := sign(salted, "Client Key")
	storedKey.Write(key)
	subtle.XORBytes(key, key, sign(storedKey.Sum(nil), authMessage))
	encode := base64.StdEncoding.EncodeToString
	return encode(key), encode(sign(sign(salted, "Server Key"), authMessage))
}
