package ops

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/show"
)

// ErrNoRegistry is wrapped by the error of Session.Registry if the node runs no schema registry and no other
// registry is configured. Records are then shown as they are stored.
var ErrNoRegistry = errors.New("there is no schema registry")

// MisuseError reports invalid input from the user. The command line exits with status 2 for it, and the
// console responds with 400.
type MisuseError struct{ text string }

func (m *MisuseError) Error() string { return m.text }

// Misuse formats a *MisuseError.
func Misuse(format string, values ...any) error { return &MisuseError{fmt.Sprintf(format, values...)} }

// IsMisuse reports whether err wraps a *MisuseError.
func IsMisuse(err error) bool {
	_, is := errors.AsType[*MisuseError](err)
	return is
}

// CheckLineEnds refuses names that end with a carriage return. A shell leaves it on the last word of each
// line of a CRLF script, and such a name matches nothing.
func CheckLineEnds(names ...string) error {
	for _, name := range names {
		if strings.HasSuffix(name, "\r") {
			return Misuse("%.100q ends with a carriage return; save the script or list with LF line ends", name)
		}
	}
	return nil
}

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

// Explain wraps a common Kafka or network error with advice on how to fix it. It returns other errors, and
// nil, unchanged.
func Explain(err error) error {
	var connecting *net.OpError
	var call *url.Error // of the HTTP listener, whose address is not from the cluster
	switch {
	case errors.Is(err, kerr.TopicAuthorizationFailed), errors.Is(err, kerr.GroupAuthorizationFailed),
		errors.Is(err, kerr.ClusterAuthorizationFailed), errors.Is(err, kerr.TransactionalIDAuthorizationFailed):
		return fmt.Errorf("%w; an administrator can allow it: see chronik-server acl --help", err)
	case errors.As(err, &call), errors.Is(err, ErrUnknownOutcome):
		return err
	case errors.As(err, new(x509.UnknownAuthorityError)) && !strings.Contains(err.Error(), "-ca "):
		return fmt.Errorf("%w; --ca names the authority that signed the certificates of all nodes", err)
	case errors.As(err, &connecting) && connecting.Op == "dial" && !errors.Is(err, context.Canceled):
		return fmt.Errorf("%w; that is the address the cluster gives to clients: if the node is running, "+
			"correct its advertise.kafka (--advertise), or advertise of its listener", err)
	case errors.Is(err, kgo.ErrRecordTimeout), errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w; chronik-server cluster status tells whether the cluster is well", err)
	}
	return err
}
