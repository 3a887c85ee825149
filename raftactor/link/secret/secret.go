package secret

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// none is the word for peers without a secret.
const none = "none"

// Limits of the words.
const (
	minWord  = 16 // characters; a random one of that length cannot be guessed
	maxWords = 2  // an old and a new one
)

// Secret is the shared secret of a cluster's nodes. The zero value means no authentication. Printing a Secret
// does not reveal it.
type Secret struct {
	words []string
	open  bool // peers without a secret may connect

	tlsOnly bool // see TLSOnly
}

// TLSOnly returns the Secret for the connections without TLS of a node that requires TLS. An Authenticator
// with it admits nobody, and tells each peer why in that peer's protocol.
func TLSOnly() Secret { return Secret{tlsOnly: true} }

// Parse parses the peer_secret setting, a list of words separated by spaces. Its errors never contain a word.
func Parse(text string) (Secret, error) {
	var s Secret
	for _, word := range strings.Fields(text) {
		switch {
		case word == none:
			s.open = true
		case len(word) < minWord:
			return Secret{}, fmt.Errorf("has a word of %d characters: each needs at least %d, as of "+
				"`openssl rand -hex 32`, and only a second secret may come after a space", len(word), minWord)
		case !slices.Contains(s.words, word):
			s.words = append(s.words, word)
		}
	}
	if len(s.words) > maxWords {
		return Secret{}, fmt.Errorf("has %d words: a new and an old one are as many as there can be", len(s.words))
	}
	return s, nil
}

// IsSet reports whether there is a secret.
func (s Secret) IsSet() bool { return len(s.words) > 0 }

// IsOpen reports whether peers without a secret may connect.
func (s Secret) IsOpen() bool { return s.open || !s.IsSet() }

// String implements fmt.Stringer.
func (s Secret) String() string { return "(hidden)" }

// GoString implements fmt.GoStringer.
func (s Secret) GoString() string { return s.String() }

// Authentication errors. Each text completes a sentence whose subject is the other node.
var (
	// ErrNone says that the other side has no secret.
	ErrNone = errors.New("has no peer_secret: give it that of the other nodes, or let these add the word " +
		"none to theirs until it has one")
	// ErrOther says that the two have no secret in common.
	ErrOther = errors.New("has another peer_secret: give all nodes the same")
	// ErrTLSOnly says that the side that listens accepts only TLS.
	ErrTLSOnly = errors.New(tlsRequired)
	// ErrUnproven says that the side that listens could not prove that it knows the secret.
	ErrUnproven = errors.New("does not know peer_secret though it says so: it is no node of this cluster")
)
