package login

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"
)

// maxBearerBytes bounds the first message of OAUTHBEARER, in bytes. Tokens with hundreds of groups fit
// into it.
const maxBearerBytes = 48 << 10

// bearerSteps implements SASL/OAUTHBEARER (RFC 7628, KIP-255), which takes one client message. The response
// to an invalid token is an error in JSON. The client acknowledges it with a single 0x01, and only then does
// the authentication fail.
type bearerSteps struct{}

func (bearerSteps) step(ctx context.Context, x *Exchange, message []byte) ([]byte, *Identity, error) {
	if len(message) > maxBearerBytes {
		return nil, nil, invalid("a token that is too long")
	}
	authzID, token, err := parseBearer(string(message))
	if err != nil {
		return nil, nil, err
	}
	owner, err := x.checkToken(ctx, token)
	if err != nil {
		return nil, nil, err
	}
	if authzID != "" && authzID != owner.user && authzID != owner.subject {
		return nil, nil, errAuthzID(x.user, authzID)
	}
	x.validity = owner.validity
	return []byte{}, owner.identity(), nil
}

// checkToken validates a token and returns its owner. If the signing key is unknown, it waits for a refresh
// of the issuer's JWKS.
func (x *Exchange) checkToken(ctx context.Context, token string) (owner tokenOwner, err error) {
	err = retryWithNewKeys(ctx, func() (err error) {
		late := x.inTurn(ctx, func(func()) {
			owner, err = x.authenticator.options.OAuth.check(token, time.Now())
			x.user = owner.user
		})
		return cmp.Or(late, err)
	})
	return owner, err
}

// refusal converts b to an Error whose Answer is the JSON that Kafka sends.
func (b *badToken) refusal() *Error {
	text := `{"status":"` + b.status + `"`
	if b.scope != "" {
		scope, _ := json.Marshal(b.scope) // marshalling a string cannot fail
		text += `, "scope":` + string(scope)
	}
	return &Error{Answer: text + "}", Cause: b.cause}
}

// parseBearer parses the client's first message:
//
//	"n," ["a=" name] "," 0x01 ("auth=Bearer " token | key "=" value) 0x01 ... 0x01
//
// The other pairs are SASL extensions (KIP-342). Their syntax is checked, and they are otherwise ignored.
func parseBearer(message string) (authzID, token string, err error) {
	header, rest, _ := strings.Cut(message, "\x01")
	flag, name, found := strings.Cut(header, ",")
	name, comma := strings.CutSuffix(name, ",")
	pairs, ended := strings.CutSuffix(rest, "\x01\x01")
	if flag != "n" || !found || !comma || !ended {
		return "", "", errors.New("a broken first message of OAUTHBEARER")
	}
	if name != "" {
		encoded, ok := strings.CutPrefix(name, "a=")
		if !ok || encoded == "" || strings.Contains(encoded, ",") {
			return "", "", errors.New("a broken name in the first message of OAUTHBEARER")
		}
		authzID = strings.NewReplacer("=2C", ",", "=3D", "=").Replace(encoded)
	}
	for pair := range strings.SplitSeq(pairs, "\x01") {
		key, value, _ := strings.Cut(pair, "=")
		if !isKey(key) || !isValue(value) {
			return "", "", errors.New("a broken extension in the first message of OAUTHBEARER")
		}
		if key != "auth" {
			continue
		}
		scheme, credentials, _ := strings.Cut(value, " ")
		if token != "" || !strings.EqualFold(scheme, "bearer") {
			return "", "", errors.New("no single bearer token in the first message of OAUTHBEARER")
		}
		token = strings.TrimSpace(credentials)
	}
	if token == "" {
		return "", "", errors.New("no token in the first message of OAUTHBEARER")
	}
	return authzID, token, nil
}

// isKey reports whether a text has letters and nothing else.
func isKey(text string) bool {
	return text != "" && strings.Trim(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

// isValue reports whether a text has printable ASCII, tabs and line ends, and nothing else.
func isValue(text string) bool {
	return text != "" && strings.IndexFunc(text, func(r rune) bool {
		return (r < ' ' || r > '~') && r != '\t' && r != '\r' && r != '\n'
	}) < 0
}
