package login

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"
)

// longestBearer bounds the first message of OAUTHBEARER, in bytes. Tokens with hundreds of groups fit
// into it.
const longestBearer = 48 << 10

// bearerSteps is the one message of OAUTHBEARER (RFC 7628). A bad token is answered with a reason in
// JSON; the client says with a lone 0x01 that it has read it, and hears only then that the login has
// failed.
type bearerSteps struct{}

func (bearerSteps) step(ctx context.Context, x *Exchange, message []byte) ([]byte, *Identity, error) {
	if len(message) > longestBearer {
		return nil, nil, invalid("a token that is too long")
	}
	actsFor, token, err := parseBearer(string(message))
	if err != nil {
		return nil, nil, err
	}
	owner, err := x.checkToken(ctx, token)
	if err != nil {
		return nil, nil, err
	}
	if actsFor != "" && actsFor != owner.user && actsFor != owner.subject {
		return nil, nil, actsForOther(x.user, actsFor)
	}
	return []byte{}, owner.identity(), nil
}

// checkToken returns the owner of a valid token. If its key is unknown it waits for the issuer's newest keys.
func (x *Exchange) checkToken(ctx context.Context, token string) (owner tokenOwner, err error) {
	err = retryWithNewKeys(ctx, func() (err error) {
		late := x.inTurn(ctx, func(func()) {
			owner, err = x.book.options.OAuth.check(token, time.Now())
			x.user = owner.user
		})
		return cmp.Or(late, err)
	})
	return owner, err
}

// refusal returns what the client is told, in the form that Kafka gives it, and what the log is.
func (b *badToken) refusal() *Error {
	text := `{"status":"` + b.status + `"`
	if b.scope != "" {
		scope, _ := json.Marshal(b.scope) // of a string it cannot fail
		text += `, "scope":` + string(scope)
	}
	return &Error{Answer: text + "}", Cause: b.cause}
}

// parseBearer takes the client's first message apart:
//
//	"n," ["a=" name] "," 0x01 ("auth=Bearer " token | key "=" value) 0x01 ... 0x01
//
// The other pairs are Kafka's extensions (KIP-342). They are checked, and nothing else here has a use for
// them.
func parseBearer(message string) (actsFor, token string, err error) {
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
		actsFor = strings.NewReplacer("=2C", ",", "=3D", "=").Replace(encoded)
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
	return actsFor, token, nil
}

// isKey returns whether a text has letters and nothing else.
func isKey(text string) bool {
	return text != "" && strings.Trim(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

// isValue returns whether a text has printable ASCII, tabs and line ends, and nothing else.
func isValue(text string) bool {
	return text != "" && strings.IndexFunc(text, func(r rune) bool {
		return (r < ' ' || r > '~') && r != '\t' && r != '\r' && r != '\n'
	}) < 0
}
