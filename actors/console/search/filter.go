package search

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Filter selects records by key, value and headers. A text between slashes is a regular expression, which may
// match any part. A nil field matches all records.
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
	var all []func(*kgo.Record) bool
	if f.Key != nil {
		fits, err := pattern("key", *f.Key, bytes.Equal)
		if err != nil {
			return nil, err
		}
		all = append(all, func(record *kgo.Record) bool { return record.Key != nil && fits(record.Key) })
	}
	if f.Value != nil {
		fits, err := pattern("value", *f.Value, bytes.Contains)
		if err != nil {
			return nil, err
		}
		all = append(all, func(record *kgo.Record) bool { return record.Value != nil && fits(record.Value) })
	}
	for _, header := range f.Headers {
		name, text, hasText := strings.Cut(header, "=")
		fits, err := pattern("header", text, bytes.Equal)
		if err != nil {
			return nil, err
		}
		all = append(all, func(record *kgo.Record) bool {
			for _, one := range record.Headers {
				if one.Key == name && (!hasText || fits(one.Value)) {
					return true
				}
			}
			return false
		})
	}
	return func(record *kgo.Record) bool {
		for _, fits := range all {
			if !fits(record) {
				return false
			}
		}
		return true
	}, nil
}

// pattern returns a matcher for a literal text or a regular expression between slashes. Go's regular
// expressions run in linear time, so untrusted ones are safe.
func pattern(field, text string, plain func(have, want []byte) bool) (func([]byte) bool, error) {
	if len(text) < 2 || text[0] != '/' || text[len(text)-1] != '/' {
		want := []byte(text)
		return func(have []byte) bool { return plain(have, want) }, nil
	}
	expression, err := regexp.Compile(text[1 : len(text)-1])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", field, err)
	}
	return expression.Match, nil
}
