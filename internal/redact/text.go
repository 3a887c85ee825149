package redact

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
)

// restOfQuoted is a string of Go or JSON after its opening quote.
const restOfQuoted = `(?:\\.|[^"\\\n])*"`

var (
	// A URL in prose ends with its closing quote, as %q and net/http write it, or else with the next space.
	prosePattern  = lazy.Regexp(principal + `\S*|"'?` + urlStart + restOfQuoted + `|` + urlStart + `\S*`)
	stringPattern = lazy.Regexp(`"` + restOfQuoted)
)

// Text returns prose with the secret parts of all URLs in it masked.
func Text(text string) string {
	if !strings.ContainsAny(text, separators) {
		return text
	}
	return prosePattern().ReplaceAllStringFunc(text, func(match string) string {
		if match[0] == '"' {
			return `"` + URL(match[1:len(match)-1]) + `"`
		}
		address := strings.TrimRight(match, `.,:;)"'`)
		return URL(address) + match[len(address):]
	})
}

// Error returns an error that wraps err and whose message has passed through Text. It returns nil for nil.
func Error(err error) error {
	if err == nil {
		return nil
	}
	return redactedError{err}
}

type redactedError struct{ cause error }

func (e redactedError) Error() string { return Text(e.cause.Error()) }
func (e redactedError) Unwrap() error { return e.cause }

// JSON applies Text to each string in one or more JSON documents. All other bytes stay as they are.
func JSON(documents []byte) []byte {
	if !bytes.ContainsAny(documents, separators) {
		return documents
	}
	return stringPattern().ReplaceAllFunc(documents, func(literal []byte) []byte {
		var text string
		if err := json.Unmarshal(literal, &text); err != nil {
			return []byte(Text(string(literal)))
		}
		if masked := Text(text); masked != text {
			literal, _ = json.Marshal(masked) // Every string can be encoded.
		}
		return literal
	})
}

// Writer returns a writer that applies JSON to what it passes on to w. Each write has to consist of whole
// documents, as those of zerolog do.
func Writer(w io.Writer) io.Writer { return jsonWriter{w} }

type jsonWriter struct{ next io.Writer }

func (w jsonWriter) Write(documents []byte) (int, error) {
	if _, err := w.next.Write(JSON(documents)); err != nil {
		return 0, err
	}
	return len(documents), nil
}
