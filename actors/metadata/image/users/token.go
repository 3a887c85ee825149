package users

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"iter"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/benbjohnson/immutable"

	"github.com/chronik-go/chronik/internal/persistent"
	"github.com/chronik-go/chronik/protocol"
)

// Token is a delegation token (KIP-48): a client that has its HMAC authenticates as its owner. It is
// immutable. Times are Unix milliseconds.
type Token struct {
	ID        string
	Owner     string   // with its type: "User:ann"
	Requester string   // the principal that created it, which need not be the owner
	Renewers  []string // principals that may renew or expire it, besides the owner
	Issued    int64
	Expires   int64
	Last      int64 // the end of its maximum lifetime
	// Digest is the hash of the HMAC, by which a token is found. The HMAC itself is stored nowhere.
	Digest      []byte
	Credentials map[Mechanism]Credential // with the HMAC in base 64 as the password
	// Groups are those that the owner's OAuth token claimed when the owner created this token. Without them a
	// delegation token would escape the DENYs of these groups.
	Groups []string
}

// Every user may make tokens, and every broker has all of them in memory.
const (
	maxName       = 1024 // bytes
	maxRenewers   = 100
	maxGroupBytes = 64 << 10 // of all names together
)

// TokenHMAC returns the HMAC with which a client authenticates, derived from the token id and the
// configured secret.
func TokenHMAC(secret, id string) []byte {
	mac := hmac.New(sha512.New, []byte(secret))
	mac.Write([]byte(id))
	return mac.Sum(nil)
}

// DigestOf returns the digest of an HMAC.
func DigestOf(hmac []byte) []byte {
	sum := sha256.Sum256(hmac)
	return sum[:]
}

// Of reports whether the token was created with secret. Changing the secret invalidates all tokens.
func (t Token) Of(secret string) bool {
	return secret != "" && hmac.Equal(t.Digest, DigestOf(TokenHMAC(secret, t.ID)))
}

// Expired reports whether the token has expired at the time now, in Unix milliseconds.
func (t Token) Expired(now int64) bool { return t.Expires < now || t.Last < now }

// BelongsTo reports whether principal is the owner or a renewer, and so may describe, renew and expire the
// token.
func (t Token) BelongsTo(principal string) bool {
	return t.Owner == principal || slices.Contains(t.Renewers, principal)
}

// Check returns an error if the token is malformed or exceeds a size limit.
func (t Token) Check() error {
	for _, text := range append([]string{t.ID, t.Owner, t.Requester}, t.Renewers...) {
		if text == "" || len(text) > maxName || !utf8.ValidString(text) {
			return protocol.Errorf(protocol.InvalidRequest, "Delegation tokens have names of up to %d bytes in UTF-8",
				maxName)
		}
	}
	if len(t.Renewers) > maxRenewers {
		return protocol.Errorf(protocol.InvalidRequest, "A delegation token has at most %d renewers", maxRenewers)
	}
	if names := strings.Join(t.Groups, ","); len(names) > maxGroupBytes || !utf8.ValidString(names) {
		return protocol.Errorf(protocol.InvalidRequest,
			"The groups of a delegation token have at most %d bytes in UTF-8", maxGroupBytes)
	}
	if len(t.Digest) != sha256.Size {
		return protocol.Errorf(protocol.InvalidRequest, "The digest does not have %d bytes", sha256.Size)
	}
	for _, m := range Mechanisms() {
		if err := t.Credentials[m].Check(m); err != nil {
			return err
		}
	}
	return nil
}

// Tokens is the delegation tokens of a cluster. It never changes; any goroutine may read it. The zero value
// is empty.
type Tokens struct {
	byID  persistent.SortedMap[string, Token] // nil: none
	bytes int64
}

// Len returns the number of tokens, including expired ones that have not been removed yet.
func (s Tokens) Len() int {
	if s.byID == nil {
		return 0
	}
	return s.byID.Len()
}

// Bytes returns the memory of the tokens.
func (s Tokens) Bytes() int64 { return s.bytes }

func (s Tokens) bytesOf(id string) int64 {
	const tokenBytes, textBytes = 1000, 24
	t, has := s.byID.Get(id)
	if !has {
		return 0
	}
	bytes := int64(tokenBytes + len(t.Owner) + len(t.Requester))
	for _, text := range slices.Concat(t.Renewers, t.Groups) {
		bytes += int64(textBytes + len(text))
	}
	for _, credential := range t.Credentials {
		bytes += credential.bytes()
	}
	return bytes
}

// Find returns a token by its id.
func (s Tokens) Find(id string) (Token, bool) {
	if s.byID == nil {
		return Token{}, false
	}
	return s.byID.Get(id)
}

// Valid returns the token with the given id, and whether it exists, is unexpired and was created with
// secret.
func (s Tokens) Valid(id, secret string, now time.Time) (Token, bool) {
	t, found := s.Find(id)
	return t, found && !t.Expired(now.UnixMilli()) && t.Of(secret)
}

// ByDigest returns the token whose HMAC has a digest.
func (s Tokens) ByDigest(digest []byte) (Token, bool) {
	for t := range s.All() {
		if bytes.Equal(t.Digest, digest) {
			return t, true
		}
	}
	return Token{}, false
}

// All iterates over the tokens in the order of their ids.
func (s Tokens) All() iter.Seq[Token] {
	return func(yield func(Token) bool) {
		if s.byID != nil {
			s.byID.ValuesFrom("")(yield)
		}
	}
}

// With returns the set with a token, in the place of the one before if there is one.
func (s Tokens) With(t Token) Tokens {
	if s.byID == nil {
		s.byID = persistent.Sorted(immutable.NewSortedMap[string, Token](byID{}))
	}
	s.bytes -= s.bytesOf(t.ID)
	s.byID = s.byID.Set(t.ID, t)
	s.bytes += s.bytesOf(t.ID)
	return s
}

// Without returns the set without a token, the same set if it does not have it.
func (s Tokens) Without(id string) Tokens {
	if s.byID != nil {
		s.bytes -= s.bytesOf(id)
		s.byID = s.byID.Delete(id)
	}
	return s
}

type byID struct{}

// Compare implements immutable.Comparer.
func (byID) Compare(a, b string) int { return strings.Compare(a, b) }
