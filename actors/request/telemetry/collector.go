package telemetry

import (
	"crypto/x509"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

const (
	defaultPath  = "/v1/metrics" // where collectors take metrics, relative to their base URL
	protobufType = "application/x-protobuf"
	maxRedirects = 3
)

// Collector describes the OpenTelemetry collector that reports are forwarded to by OTLP/HTTP.
type Collector struct {
	Endpoint string         // a valid URL; empty if there is no collector
	Headers  http.Header    // sent with each request; their values are secret
	Roots    *x509.CertPool // nil: the CAs of the system
	Version  string         // of this program, for the User-Agent header
}

// exporter is the HTTP client of a collector. Only one write uses it at a time.
type exporter struct {
	urls    []string // the candidates in order; after a success, only the URL that has worked
	name    string   // the endpoint without its secrets
	headers http.Header
	secrets redact.Secrets // which the messages of the collector may repeat
	client  *http.Client
}

func newExporter(to Collector) *exporter {
	e := &exporter{
		urls: candidateURLs(to.Endpoint), name: redact.URL(to.Endpoint),
		headers: http.Header{"User-Agent": {"Chronik-OTLP-Exporter-Go/" + to.Version}},
		client: &http.Client{CheckRedirect: checkRedirect, Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, MaxIdleConns: 1, IdleConnTimeout: maxBackoff,
			TLSClientConfig: tlspolicy.Trusting(to.Roots), ForceAttemptHTTP2: true,
		}},
	}
	maps.Copy(e.headers, to.Headers)
	e.headers.Set("Content-Type", protobufType)
	e.secrets.AddURL(to.Endpoint)
	for _, values := range to.Headers {
		e.secrets.Add(values...)
	}
	return e
}

// candidateURLs returns the URLs that an endpoint may mean. OpenTelemetry has one setting for a base URL, to
// which defaultPath is appended, and another for a complete URL. The endpoint serves as both, so a path such
// as /otlp is tried first as a base and then as it is.
func candidateURLs(endpoint string) []string {
	address, err := url.Parse(endpoint)
	if err != nil {
		panic("BUG: got a broken URL, want one that was checked")
	}
	switch path := strings.TrimRight(address.Path, "/"); {
	case strings.HasSuffix(path, defaultPath):
		return []string{endpoint}
	case path == "":
		return []string{address.JoinPath(defaultPath).String()}
	}
	return []string{address.JoinPath(defaultPath).String(), endpoint}
}

// checkRedirect follows a redirect only if it keeps the body and stays on the same server. Another server
// would get the secret headers, and a GET would succeed without delivering anything.
func checkRedirect(next *http.Request, earlier []*http.Request) error {
	first := earlier[0].URL
	sameServer := next.URL.Scheme == first.Scheme && next.URL.Host == first.Host
	if sameServer && next.Method == http.MethodPost && len(earlier) <= maxRedirects {
		return nil
	}
	return http.ErrUseLastResponse
}
