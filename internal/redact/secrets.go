package redact

import (
	"net/url"
	"slices"
	"strings"
)

// Placeholder stands where a known secret was.
const Placeholder = "(secret)"

// Shorter values are not searched for, because they occur in any text by chance.
const (
	minSecretLength = 6
	minTokenLength  = 10 // for user names and query values, most of which are ordinary words
)

// Secrets is a set of known secret values. The zero value is empty.
type Secrets struct {
	values []string // the longest first, so that a value is replaced before its parts
}

// Add adds secrets and their parts: the password of NAME:PASSWORD, the words of "Bearer TOKEN" or of an old
// and a new secret, and the values of NAME=VALUE,NAME=VALUE.
func (s *Secrets) Add(secrets ...string) {
	for _, secret := range secrets {
		_, password, _ := strings.Cut(secret, ":")
		s.insert(secret, minSecretLength)
		s.insert(password, minSecretLength)
		for _, word := range strings.Fields(secret) {
			s.insert(word, minSecretLength)
		}
		for pair := range strings.SplitSeq(secret, ",") {
			_, value, _ := strings.Cut(pair, "=")
			for _, word := range strings.Fields(strings.ReplaceAll(value, "%20", " ")) {
				s.insert(word, minSecretLength)
			}
		}
	}
}

// AddURL adds the secret parts of a value, if the value is a URL.
func (s *Secrets) AddURL(value string) {
	u, _ := split(value) // The parts are empty if it is none.
	name, password, _ := strings.Cut(u.user, ":")
	s.insert(name, minTokenLength)
	s.insert(password, minSecretLength)
	isSeparator := func(r rune) bool { return strings.ContainsRune("?&#", r) }
	for _, pair := range strings.FieldsFunc(u.suffix, isSeparator) {
		_, value, _ := strings.Cut(pair, "=")
		s.insert(pair, minSecretLength)
		s.insert(value, minTokenLength)
	}
}

// insert adds a value as it is written and as it reads after percent-decoding.
func (s *Secrets) insert(value string, minLength int) {
	decoded, _ := url.PathUnescape(value) // The result is empty for a wrong encoding.
	for _, form := range []string{value, decoded} {
		if len(form) >= minLength && !slices.Contains(s.values, form) {
			s.values = append(s.values, form)
		}
	}
	slices.SortStableFunc(s.values, func(a, b string) int { return len(b) - len(a) })
}

// Remove returns text with Placeholder in the place of each secret.
func (s *Secrets) Remove(text string) string {
	for _, value := range s.values {
		text = strings.ReplaceAll(text, value, Placeholder)
	}
	return text
}
