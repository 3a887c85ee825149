package bucket

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"

	"github.com/minio/minio-go/v7"
)

const (
	wordsDigest    = "what arrived does not have the checksum of what was to be stored"
	wordsThrottled = "throttled: the service asks for fewer requests"
	wordsRegion    = "the bucket is in another region than the one that is set"
	wordsToken     = "the session token is wrong or has expired"
	// maxQuoted is how many characters of a service's own message get into an error.
	maxQuoted = 200
)

// causes has words for the error codes of S3.
var causes = map[string]string{
	"InvalidAccessKeyId":           "wrong key: the service does not know the access key",
	"SignatureDoesNotMatch":        "wrong key: the secret key is not that of the access key",
	"AccessDenied":                 "access denied: no key was found, or it is wrong or lacks this permission",
	"ExpiredToken":                 wordsToken,
	"InvalidToken":                 wordsToken,
	"RequestTimeTooSkewed":         "the clocks of this machine and the service are too far apart",
	"NoSuchBucket":                 "there is no such bucket",
	"SlowDown":                     wordsThrottled,
	"SlowDownRead":                 wordsThrottled,
	"SlowDownWrite":                wordsThrottled,
	"TooManyRequests":              wordsThrottled,
	"RequestLimitExceeded":         wordsThrottled,
	"BadDigest":                    wordsDigest,
	"InvalidDigest":                wordsDigest,
	"AuthorizationHeaderMalformed": wordsRegion,
	"PermanentRedirect":            wordsRegion,
	"InvalidRegion":                wordsRegion,
	"InvalidObjectState":           "the object was moved to an archive class, from which it cannot be read",
	"ConditionalRequestConflict":   "somebody else is storing an object of that name",
}

var errCut = errors.New("the connection was cut")

// final is a cause that is in words already, and that a second try would meet again.
type final struct{ error }

func (f final) Unwrap() error { return f.error }

// answerOf returns the refusal of the service that err is; its status is 0 if err is something else.
func answerOf(err error) minio.ErrorResponse {
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	return answer
}

func taken(err error) bool { return answerOf(err).StatusCode == http.StatusPreconditionFailed }

func outOfRange(err error) bool {
	return answerOf(err).StatusCode == http.StatusRequestedRangeNotSatisfiable
}

// passing tells whether the same request may succeed right away. One that was throttled or has waited in
// vain is left to the caller's back-off.
func passing(err error) bool {
	if _, isFinal := errors.AsType[final](err); isFinal {
		return false
	}
	switch answerOf(err).StatusCode {
	case 0, http.StatusInternalServerError, http.StatusBadGateway:
		return true
	}
	return false
}

// explain returns the cause of a failed request in words.
func (s *s3) explain(err error) error {
	answer := answerOf(err)
	words, known := causes[answer.Code]
	switch {
	case answer.StatusCode == 0:
		return explainNetwork(err)
	case taken(err):
		return ErrExists
	case answer.Code == "NoSuchKey":
		return ErrMissing
	case answer.StatusCode == http.StatusForbidden && s.transport.clocksApart():
		words = causes["RequestTimeTooSkewed"] // which not every service says
	case known:
	case answer.StatusCode == http.StatusTooManyRequests:
		words = wordsThrottled
	case answer.StatusCode >= http.StatusInternalServerError:
		words = "the service is failing: " + s.quote(answer.Message)
	default:
		words = "the service refuses: " + s.quote(answer.Message)
	}
	return fmt.Errorf("%s (HTTP %d, %s)", words, answer.StatusCode, s.quote(answer.Code))
}

// quote returns a text of the service on one line, short, and without secrets that it may repeat.
func (s *s3) quote(text string) string {
	for _, secret := range s.secrets {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "(secret)")
		}
	}
	return fmt.Sprintf("%.*s", maxQuoted, strings.Join(strings.Fields(text), " "))
}

func explainNetwork(err error) error {
	if cause, isFinal := errors.AsType[final](err); isFinal {
		return cause.error
	}
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err // the URL says nothing new
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Errorf("the certificate of the service is not trusted: %w", err)
	}
	if operation, ok := errors.AsType[*net.OpError](err); ok && operation.Op == "dial" {
		return fmt.Errorf("the service cannot be reached: %w", err)
	}
	for _, cut := range []error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE, net.ErrClosed} {
		if errors.Is(err, cut) {
			return fmt.Errorf("%w: %v", errCut, err) // not wrapped: EOF would read as the object's end
		}
	}
	return err
}
