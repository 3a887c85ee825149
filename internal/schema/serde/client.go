package serde

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"
)

// Bounds of one request to a registry. Above them the request fails.
const (
	requestTimeout   = 30 * time.Second
	maxResponseBytes = 256 << 20
)

// ParseURL checks the URL of a registry, which may have a path prefix and USER:PASSWORD. Its error does not
// repeat the URL.
func ParseURL(address string) (*url.URL, error) {
	at, err := url.Parse(strings.TrimSpace(address))
	if err != nil || at.Scheme != "http" && at.Scheme != "https" || at.Hostname() == "" ||
		at.RawQuery != "" || at.Fragment != "" || strings.ContainsAny(at.Host+at.Path, "@,") {
		return nil, errors.New("the registry needs one URL like https://HOST:PORT or http://HOST/PATH, " +
			"without parameters")
	}
	return at, nil
}

// NewClient returns a client for the registry at a URL. It bounds the duration of requests and the size of
// responses. It follows no redirect, which could take the credentials to another host.
func NewClient(address string, transport http.RoundTripper, more ...sr.ClientOpt) (*sr.Client, error) {
	at, err := ParseURL(address)
	if err != nil {
		return nil, err
	}
	options := []sr.ClientOpt{sr.UserAgent("chronik"), sr.HTTPClient(&http.Client{
		Transport: boundedTransport{transport}, Timeout: requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	})}
	if at.User != nil {
		password, _ := at.User.Password()
		options = append(options, sr.BasicAuth(at.User.Username(), password))
		at.User = nil // Errors repeat the URL.
	}
	return sr.NewClient(append(append(options, sr.URLs(at.String())), more...)...)
}

// boundedTransport limits responses to maxResponseBytes.
type boundedTransport struct{ next http.RoundTripper }

func (t boundedTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxResponseBytes)
	}
	return response, err
}

// HasCode reports whether err is a response of a registry with one of these error codes.
func HasCode(err error, codes ...*sr.Error) bool {
	refused, is := errors.AsType[*sr.ResponseError](err)
	return is && slices.Contains(codes, refused.SchemaError())
}

// Explain wraps an error of sr.Client with a message for people. In particular, it replaces the error page of
// a proxy or of another service by the status. It returns nil for nil.
func Explain(err error) error {
	if failed, is := errors.AsType[*url.Error](err); is {
		return explainedError{err, "schema registry: " + failed.Error()}
	}
	refused, is := errors.AsType[*sr.ResponseError](err)
	switch {
	case !is:
		return err
	case refused.ErrorCode == 0 || refused.ErrorCode == http.StatusNotFound || refused.Message == "":
		return explainedError{err, fmt.Sprintf("%s answers %d %s; check the URL of the schema registry",
			refused.URL, refused.StatusCode, http.StatusText(refused.StatusCode))}
	}
	// The reasons for an incompatibility are followed by entries that repeat the earlier version.
	message, _, isCut := strings.Cut(refused.Message, "; {oldSchemaVersion:")
	if isCut {
		message += "]"
	}
	return explainedError{err, fmt.Sprintf("%.10000s (error code %d)", message, refused.ErrorCode)}
}

type explainedError struct {
	cause error
	text  string
}

func (e explainedError) Error() string { return e.text }
func (e explainedError) Unwrap() error { return e.cause }
