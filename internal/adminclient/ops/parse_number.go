package ops

import (
	"errors"
	"strconv"
	"strings"
	"unicode"

	"github.com/chronik-go/chronik/internal/lazy"
)

var groupedDigits = lazy.Regexp(`^[+-]?\d{1,3}([ _]\d{3})+$`)

// ParseNumber parses a whole number with an optional sign. Thousands may be separated by any kind of space,
// as the commands and the console print them. Commas and points are refused, because 2,131 and 2.131 are
// fractions in some countries.
func ParseNumber(text string) (int64, error) {
	number, err := strconv.ParseInt(ungroup(normalizeSpaces(text)), 10, 64)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return 0, Misuse("%.100q has too many digits", text)
	case err != nil:
		return 0, Misuse("%.100q is not a whole number such as 2131 or 2 131", text)
	}
	return number, nil
}

// ungroup removes the separators of thousands from a number, and returns any other text unchanged.
func ungroup(text string) string {
	if strings.ContainsAny(text, " _") && groupedDigits().MatchString(text) {
		return strings.ReplaceAll(strings.ReplaceAll(text, " ", ""), "_", "")
	}
	return text
}

// normalizeSpaces trims text, and replaces each run of spaces and invisible characters with one space.
func normalizeSpaces(text string) string {
	isSpace := func(r rune) bool {
		return unicode.IsSpace(r) || r > unicode.MaxASCII && unicode.Is(unicode.Cf, r)
	}
	return strings.Join(strings.FieldsFunc(text, isSpace), " ")
}
