package ops

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/adminclient/show"
)

// refusedError is an error of the cluster with the reason that it gives.
type refusedError struct {
	code error
	text string
}

func (r *refusedError) Error() string { return r.text }
func (r *refusedError) Unwrap() error { return r.code }

// Refused combines a Kafka error code with the error message of the same response, which is more specific
// than the code's description. The result wraps code, and is nil if code is nil.
func Refused(code error, sentence string) error {
	if code == nil || sentence == "" {
		return code
	}
	text := show.Text(sentence)
	if known, ok := errors.AsType[*kerr.Error](code); ok {
		text += " (" + known.Message + ")"
	}
	return &refusedError{code, text}
}

// ErrorOf is Refused for the error code and the nullable error message of a raw response.
func ErrorOf(code int16, message *string) error {
	if message == nil {
		return kerr.ErrorForCode(code)
	}
	return Refused(kerr.ErrorForCode(code), *message)
}
