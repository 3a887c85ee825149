package kubernetes

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/tlspolicy"
)

// Limits of a request to the Kubernetes API.
const (
	apiTimeout     = 30 * time.Second
	maxObjectBytes = 8 << 20
)

// object has the fields that are read of a Node, a NodeList and a Status.
type object struct {
	Metadata struct {
		Name, Continue string
		Labels         map[string]string
	}
	Items   []object
	Message string
}

// get reads an object from the Kubernetes API, as the pod's service account.
func (p Pod) get(ctx context.Context, path string) (object, error) {
	response, err := p.send(ctx, path)
	if err != nil {
		return object{}, fmt.Errorf("ask the Kubernetes API: %w", err)
	}
	defer func() { _ = response.Body.Close() }() // The body is only read.
	var found object
	err = json.NewDecoder(io.LimitReader(response.Body, maxObjectBytes)).Decode(&found)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, found.Message)
	}
	if err != nil {
		return object{}, fmt.Errorf("get %s from the Kubernetes API: %w", path, err)
	}
	return found, nil
}

func (p Pod) send(ctx context.Context, path string) (*http.Response, error) {
	host, port := p.variable("KUBERNETES_SERVICE_HOST"), p.variable("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return nil, errors.New("KUBERNETES_SERVICE_HOST or _PORT is not set; this command runs only in a pod")
	}
	token, err := os.ReadFile(filepath.Join(p.Account, "token"))
	if err != nil {
		return nil, err
	}
	authorities, err := os.ReadFile(filepath.Join(p.Account, "ca.crt"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(authorities) {
		return nil, fmt.Errorf("ca.crt in %s has no certificate", p.Account)
	}
	url := "https://" + net.JoinHostPort(host, port) + path
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	client := http.Client{
		Timeout:       apiTimeout,
		Transport:     &http.Transport{TLSClientConfig: tlspolicy.Trusting(roots), DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return client.Do(request)
}
