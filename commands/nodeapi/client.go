package nodeapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/admin"
	"github.com/chronik-go/chronik/actors/certs"
	"github.com/chronik-go/chronik/actors/config"
)

// Bounds of one call. A change waits on the other side for up to 20 s.
const (
	AskTime     = 5 * time.Second
	changeTime  = 30 * time.Second
	AnswerBytes = 16 << 20 // more of an answer is not read
)

// Client asks the HTTP listener of one node.
type Client struct {
	id   int32
	of   *int32 // the node that is meant, if this one only passes on what is asked
	base string // "http://127.0.0.1:10001"
	key  string
	http *http.Client
}

// New takes address and key from the node's own configuration.
func New(settings config.Config) (*Client, error) {
	address, err := Dialable("bind.metrics", settings.Bind.Metrics)
	if err != nil {
		return nil, err
	}
	// No proxy: the one in the environment is for the internet, and this is one of our own nodes.
	scheme, transport := "http", &http.Transport{}
	if own := settings.Admin.TLS; own.Cert != "" {
		host, _, _ := net.SplitHostPort(address) // Dialable has joined it
		files := certs.Files{Cert: own.Cert, Key: own.Key, CA: own.CA}
		scheme, transport.TLSClientConfig = "https", certs.Client(files, host)
	}
	return &Client{
		id: settings.NodeID, base: scheme + "://" + address, key: settings.Admin.APIKey,
		http: &http.Client{Transport: transport},
	}, nil
}

// Over returns a client for a node that is reached in another way than by its address.
func Over(way http.RoundTripper, node int32) *Client {
	return &Client{id: node, base: fmt.Sprintf("http://node-%d", node), http: &http.Client{Transport: way}}
}

// Dialable turns the address that a node listens on into one to connect to from this machine. The key is the
// setting that has it.
func Dialable(key, bound string) (string, error) {
	if bound == config.Off {
		return "", errors.New(key + " is off in this configuration, so the node takes no commands")
	}
	host, port, err := net.SplitHostPort(bound)
	if err != nil {
		return "", err
	}
	if port == "0" {
		return "", errors.New(key + " has port 0 in this configuration; see the node's log for the real port")
	}
	if address, err := netip.ParseAddr(host); err == nil && address.IsUnspecified() {
		host = "127.0.0.1"
		if address.Is6() {
			host = "::1"
		}
	}
	return net.JoinHostPort(host, port), nil
}

// Status asks for the state of the node and its cluster.
func (a *Client) Status(ctx context.Context) (admin.Status, error) {
	var status admin.Status
	return status, a.Read(ctx, "/admin/status", &status)
}

// Ready asks whether the node serves clients. With a full disk it does, since consumers are clients, and says
// so; the error has its reason if it does not. With copies it has to have caught up with the others, too.
func (a *Client) Ready(ctx context.Context, copies bool) (said string, err error) {
	path := "/readyz?exclude=disk"
	if copies {
		path += "&include=copies"
	}
	code, body, err := a.Call(ctx, AskTime, http.MethodGet, path, nil)
	if err == nil && code != http.StatusOK {
		err = fmt.Errorf("node %d is not ready: %s", a.id, refusal(code, body))
	}
	return strings.TrimSpace(string(body)), err
}

// Tree asks for the actors of the node.
func (a *Client) Tree(ctx context.Context) (admin.Tree, error) {
	var tree admin.Tree
	return tree, a.Read(ctx, "/admin/tree", &tree)
}

// Read asks for a value that the node has as JSON.
func (a *Client) Read(ctx context.Context, path string, into any) error {
	code, body, err := a.Call(ctx, AskTime, http.MethodGet, path, nil)
	switch {
	case err != nil:
		return err
	case code != http.StatusOK:
		return &RefusedError{Code: code, text: fmt.Sprintf("node %d at %s: %s", a.id, a.base, refusal(code, body))}
	case len(body) == AnswerBytes:
		return fmt.Errorf("node %d at %s has more to tell than the %d MiB that this command reads",
			a.id, a.base, AnswerBytes>>20)
	}
	if err := json.Unmarshal(body, into); err != nil {
		return undecodable(a.base, err)
	}
	return nil
}

// RefusedError is the answer of a node that does not do what it was asked for, and says why.
type RefusedError struct {
	Code int // HTTP status
	text string
}

func (r *RefusedError) Error() string { return r.text }

// Change asks for a change of the cluster, such as "rebalance". The error says why it is not possible.
func (a *Client) Change(ctx context.Context, name string, request any) (admin.Changed, error) {
	return a.Do(ctx, http.MethodPost, "/admin/"+name, request)
}

// Do asks for any change.
func (a *Client) Do(ctx context.Context, method, path string, request any) (admin.Changed, error) {
	var changed admin.Changed
	code, body, err := a.Call(ctx, changeTime, method, path, request)
	switch {
	case err != nil:
		return changed, err
	case code != http.StatusOK && code != http.StatusAccepted:
		return changed, &RefusedError{Code: code, text: refusal(code, body)}
	}
	if err := json.Unmarshal(body, &changed); err != nil {
		return changed, undecodable(a.base, err)
	}
	return changed, nil
}

// Job begins a backup or a restore, or asks how far it is. The result of one that is finished is decoded into
// result. The error says why it is not possible, or has failed.
func (a *Client) Job(ctx context.Context, method, path string, request, result any) (admin.Job, error) {
	job := admin.Job{Result: result}
	code, body, err := a.Call(ctx, changeTime, method, path, request)
	switch {
	case err != nil:
		return job, err
	case code != http.StatusOK && code != http.StatusAccepted:
		return job, &RefusedError{Code: code, text: refusal(code, body)}
	case len(body) == AnswerBytes:
		return job, fmt.Errorf("node %d has finished, but its result has more than the %d MiB that this command "+
			"reads", a.id, AnswerBytes>>20)
	}
	if err := json.Unmarshal(body, &job); err != nil {
		return job, undecodable(a.base, err)
	}
	return job, nil
}

// Call sends a request and returns the status and the body of the answer, whatever they are.
func (a *Client) Call(
	ctx context.Context, within time.Duration, method, path string, content any,
) (code int, body []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	var text []byte
	if content != nil {
		if text, err = json.Marshal(content); err != nil {
			panic("BUG: request: " + err.Error())
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, a.base+a.page(path), bytes.NewReader(text))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	if a.key != "" {
		request.Header.Set(admin.APIKeyHeader, a.key)
	}
	response, err := a.http.Do(request)
	if err != nil {
		return 0, nil, a.unreached(err)
	}
	defer func() { _ = response.Body.Close() }() // it was read, or the call failed
	body, err = io.ReadAll(io.LimitReader(response.Body, AnswerBytes))
	if err != nil {
		return 0, nil, fmt.Errorf("node %d closed the connection in the middle of its answer: %w", a.id, err)
	}
	if response.StatusCode == http.StatusBadRequest && bytes.Contains(body, []byte(wantsHTTPS)) {
		return 0, nil, fmt.Errorf("node %d at %s speaks HTTPS, but this configuration has no admin.tls.cert; "+
			"give the command the configuration of the node", a.id, a.base)
	}
	if a.of != nil && response.StatusCode == http.StatusOK && response.Header.Get(admin.NodeHeader) == "" {
		return 0, nil, fmt.Errorf("node %d is older than this command and passes nothing to node %d", a.id, *a.of)
	}
	return response.StatusCode, body, nil
}

// wantsHTTPS is what net/http answers a request without TLS where it expects some.
const wantsHTTPS = "HTTP request to an HTTPS server"

// unreached explains why there is no answer.
func (a *Client) unreached(err error) error {
	switch {
	case errors.Is(err, certs.ErrStranger):
		return fmt.Errorf("node %d: %w; admin.tls.cert or admin.tls.ca of this configuration has to fit the node. "+
			"If its certificate has just been changed, repeat the command", a.id, err)
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("node %d at %s speaks plain HTTP, but this configuration has admin.tls.cert; "+
			"restart the node if it was added after the start", a.id, a.base)
	case strings.Contains(err.Error(), "remote error: tls:"): // the type is private to crypto/tls
		return fmt.Errorf("node %d refuses the certificate of this command, which is that of admin.tls.cert; "+
			"it has to be valid for clients too, and signed by an authority in admin.tls.ca: %w", a.id, err)
	}
	return fmt.Errorf("node %d does not answer; is it running? %w", a.id, err)
}

// undecodable is the error for an answer that is not what a node sends.
func undecodable(base string, err error) error {
	return fmt.Errorf("cannot decode the answer from %s; is it a chronik node of this version? %w", base, err)
}

// refusal returns the node's reason for refusing a call.
func refusal(code int, body []byte) string {
	var changed admin.Changed
	if json.Unmarshal(body, &changed) == nil && changed.Message != "" {
		return changed.Message
	}
	if text := strings.TrimSpace(string(body)); text != "" && len(text) < 1000 && code != http.StatusNotFound {
		return text
	}
	return fmt.Sprintf("HTTP status %d: %s", code, http.StatusText(code))
}
