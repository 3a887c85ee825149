package ops

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/admin/client/show"
)

// refusedError is an error of the cluster with the reason that it gives.
type refusedError struct {
	code error
	text string
}

func (r *refusedError) Error() string { return r.text }
func (r *refusedError) Unwrap() error { return r.code }

// Refused returns the error for a code of the cluster and the sentence that came with it, if there was one:
// that says more than the general words of the code. It is nil if the code is.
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
