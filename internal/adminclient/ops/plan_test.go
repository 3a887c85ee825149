package ops

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/url"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestOnlyALostAnswerHasAnUnknownOutcome(t *testing.T) {
	for err, isUnknown := range map[error]bool{
		context.DeadlineExceeded:                                             true,
		kerr.RequestTimedOut:                                                 true,
		&net.OpError{Op: "read", Err: syscall.ECONNRESET}:                    true,
		&url.Error{Op: "Post", Err: errors.New("stream error")}:              true,
		kerr.PolicyViolation:                                                 false,
		&fs.PathError{Op: "write", Path: "/dev/stdout", Err: syscall.ENOSPC}: false,
		&fs.PathError{Op: "write", Path: "/dev/stdout", Err: syscall.EPIPE}:  false,
	} {
		if got := Outcome(err); errors.Is(got, ErrUnknownOutcome) != isUnknown {
			t.Errorf("got %q, want an unknown outcome: %t", got, isUnknown)
		}
	}
}
