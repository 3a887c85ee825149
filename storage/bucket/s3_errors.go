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

	"github.com/chronik-go/chronik/internal/redact"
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
	"Throttling":                   wordsThrottled,
	"ThrottlingException":          wordsThrottled,
	"KMS.ThrottlingException":      wordsThrottled,
	"RequestThrottled":             wordsThrottled,
	"BadDigest":                    wordsDigest,
	"InvalidDigest":                wordsDigest,
	"AuthorizationHeaderMalformed": wordsRegion,
	"PermanentRedirect":            wordsRegion,
	"InvalidRegion":                wordsRegion,
	"ConditionalRequestConflict":   errConflict.Error(),
}

var errCut = errors.New("the connection was cut")

// responseOf returns the refusal of a service in err. Its status is 0 if err is another kind of error.
func responseOf(err error) minio.ErrorResponse {
	response, _ := errors.AsType[minio.ErrorResponse](err)
	return response
}

func taken(err error) bool { return responseOf(err).StatusCode == http.StatusPreconditionFailed }

// notImplemented reports whether the service lacks a feature. Alibaba's OSS says so with the status 400.
func notImplemented(err error) bool {
	response := responseOf(err)
	return response.StatusCode == http.StatusNotImplemented || response.Code == minio.NotImplemented
}

func outOfRange(err error) bool {
	return responseOf(err).StatusCode == http.StatusRequestedRangeNotSatisfiable
}

// transientRequest reports whether a request that failed with err may succeed if it is sent again.
func transientRequest(err error) bool {
	response := responseOf(err)
	if response.StatusCode == 0 {
		_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
		_, noTLS := errors.AsType[tls.RecordHeaderError](err)
		return !untrusted && !noTLS && !errors.Is(err, http.ErrSchemeMismatch) && response.Code == ""
	}
	switch response.Code {
	case "RequestTimeout", "IncompleteBody", "ConditionalRequestConflict", "OperationAborted":
		return true
	}
	return causes[response.Code] == wordsThrottled || transientStatus(response.StatusCode)
}

func transientStatus(status int) bool {
	switch status {
	case http.StatusRequestTimeout, http.StatusTooManyRequests:
		return true
	case http.StatusNotImplemented, http.StatusHTTPVersionNotSupported, http.StatusInsufficientStorage:
		return false
	}
	return status >= http.StatusInternalServerError
}

// explain returns the cause of a failed request in words.
func (s *s3) explain(err error) error {
	response := responseOf(err)
	words := causes[response.Code]
	switch {
	case response.StatusCode == 0:
		return explainNetwork(err)
	case taken(err):
		return ErrExists
	case response.Code == "NoSuchKey":
		return ErrMissing
	case response.Code == "InvalidObjectState":
		return fmt.Errorf("%w (HTTP %d, %s)", ErrArchived, response.StatusCode, response.Code)
	case response.Code == "AccessDenied" && s.encryption != nil: // The permission may be one for the KMS key.
		words += ": " + s.quote(response.Message)
	}
	return s.refused(response, words)
}

// refused returns the error for a refusal. The words are empty if its code is not known.
func (s *service) refused(response minio.ErrorResponse, words string) error {
	switch {
	case response.StatusCode == http.StatusForbidden && s.transport.clocksApart():
		words = causes["RequestTimeTooSkewed"] // which not every service says
	case words != "":
	case notImplemented(response):
		words = "the service lacks a feature: " + s.quote(response.Message)
	case response.StatusCode == http.StatusTooManyRequests:
		words = wordsThrottled
	case response.StatusCode >= http.StatusInternalServerError:
		words = "the service is failing: " + s.quote(response.Message)
	default:
		words = "the service refuses: " + s.quote(response.Message)
	}
	return fmt.Errorf("%s (HTTP %d, %s)", words, response.StatusCode, s.quote(response.Code))
}

// quote returns a text of the service on one line, short, and without secrets that it may repeat.
func (s *service) quote(text string) string {
	var known redact.Secrets
	known.Add(s.secrets...)
	text = redact.Text(known.Remove(text))
	return fmt.Sprintf("%.*s", maxQuoted, strings.Join(strings.Fields(text), " "))
}

func explainNetwork(err error) error {
	if cause, isPermanent := errors.AsType[permanentError](err); isPermanent {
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
