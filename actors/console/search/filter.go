package search

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Filter selects records by key, value and headers. A text between slashes is a regular expression, which may
// match any part. JSON also matches without its optional escapes. A nil field matches all records.
type Filter struct {
	Key     *string  `json:"key,omitempty"`     // the whole key
	Value   *string  `json:"value,omitempty"`   // a part of the value
	Headers []string `json:"headers,omitempty"` // NAME or NAME=TEXT, all of them
}

// Any reports whether the filter is empty, and so matches all records.
func (f Filter) Any() bool { return f.Key == nil && f.Value == nil && len(f.Headers) == 0 }

// Compile returns a predicate that reports whether a record matches. The error for an invalid regular
// expression begins with the name of the field.
func (f Filter) Compile() (func(*kgo.Record) bool, error) {
	c, err := f.compile()
	if err != nil {
		return nil, err
	}
	return func(record *kgo.Record) bool {
		return c.key.matches(record.Key) && c.value.matches(record.Value) && c.matchesHeaders(record)
	}, nil
}

// matcher tests a key or a value. The nil matcher accepts everything, and no other one accepts null.
type matcher func([]byte) bool

func (m matcher) matches(data []byte) bool { return m == nil || data != nil && m(data) }

type compiledFilter struct {
	key, value matcher
	headers    []func(kgo.RecordHeader) bool
}

func (f Filter) compile() (c compiledFilter, err error) {
	if f.Key != nil {
		if c.key, err = pattern("key", *f.Key, bytes.Equal); err != nil {
			return c, err
		}
	}
	if f.Value != nil {
		if c.value, err = pattern("value", *f.Value, bytes.Contains); err != nil {
			return c, err
		}
	}
	for _, header := range f.Headers {
		name, text, hasText := strings.Cut(header, "=")
		fits, err := pattern("header", text, bytes.Equal)
		if err != nil {
			return c, err
		}
		c.headers = append(c.headers, func(one kgo.RecordHeader) bool {
			return one.Key == name && (!hasText || fits(one.Value))
		})
	}
	return c, nil
}

func (c *compiledFilter) matchesHeaders(record *kgo.Record) bool {
	for _, fits := range c.headers {
		if !slices.ContainsFunc(record.Headers, fits) {
			return false
		}
	}
	return true
}

// pattern returns a matcher for a literal text or a regular expression between slashes. Go's regular
// expressions run in linear time, so untrusted ones are safe.
func pattern(field, text string, plain func(have, want []byte) bool) (matcher, error) {
	if len(text) < 2 || text[0] != '/' || text[len(text)-1] != '/' {
		want := []byte(text)
		return matcher(func(have []byte) bool { return plain(have, want) }).orUnescaped(), nil
	}
	expression, err := regexp.Compile(text[1 : len(text)-1])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", field, err)
	}
	return matcher(expression.Match).orUnescaped(), nil
}
