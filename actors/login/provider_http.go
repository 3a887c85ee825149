package login

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/textfile"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

const (
	maxDocumentBytes = 1 << 20 // bounds a JWKS file and each response of a provider
	fetchTimeout     = 10 * time.Second
	maxRedirects     = 3
)

// newClient returns a client that keeps no connections: requests to a provider are rare.
func newClient(ca string) (*http.Client, error) {
	transport := tlspolicy.Transport()
	if ca != "" {
		trusted, err := pemfile.SystemPoolWith(ca)
		if err != nil {
			return nil, err
		}
		transport.TLSClientConfig.RootCAs = trusted
	}
	return &http.Client{Transport: transport, Timeout: fetchTimeout, CheckRedirect: checkRedirect}, nil
}

// checkRedirect bounds redirects, and refuses those that would leave TLS.
func checkRedirect(to *http.Request, from []*http.Request) error {
	switch {
	case len(from) > maxRedirects:
		return errors.New("it redirects too often")
	case from[0].URL.Scheme == "https" && to.URL.Scheme != "https":
		return errors.New("it redirects to an address without TLS")
	}
	return nil
}

// parseHTTPURL returns nil unless text is an absolute http or https URL.
func parseHTTPURL(text string) *url.URL {
	address, err := url.Parse(text)
	if err != nil || address.Host == "" || address.Scheme != "http" && address.Scheme != "https" {
		return nil
	}
	return address
}

// fetchJSON gets a document from a provider, with an access token unless that is empty. Its errors leave out
// the credentials and the query of the URL.
func fetchJSON(ctx context.Context, client *http.Client, address, accessToken string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, errors.New("the URL is malformed")
	}
	shown := redact.URL(address)
	request.Header.Set("Accept", "application/json, application/jwk-set+json")
	if accessToken != "" {
		request.Header.Set("Authorization", "Bearer "+accessToken)
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, redact.Error(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("get %s: status %d", shown, response.StatusCode)
	}
	data, err := readDocument(response.Body)
	if err != nil {
		return nil, fmt.Errorf("get %s: %w", shown, err)
	}
	return data, nil
}

// readDocument reads at most maxDocumentBytes, and returns UTF-8 without a byte order mark.
func readDocument(from io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(textfile.NewReader(from), maxDocumentBytes+1))
	if err == nil && len(data) > maxDocumentBytes {
		err = fmt.Errorf("more than %d bytes", maxDocumentBytes)
	}
	return data, err
}
