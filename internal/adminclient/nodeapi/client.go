package nodeapi

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
)

// Limits of one request. The node itself waits up to 20 s for a change.
const (
	RequestTimeout   = 5 * time.Second
	changeTimeout    = 30 * time.Second
	MaxResponseBytes = 16 << 20 // more of a response is not read
)

// Client calls the admin API of one node.
type Client struct {
	id   int32
	of   *int32 // the node to which requests are relayed; nil if they are not
	base string // "http://127.0.0.1:10001"
	key  string
	http *http.Client
	tls  *tls.Config // nil: plain HTTP

	login      *login // nil: there is no password or token
	keyOmitted bool   // There is an API key, but it would cross the network unencrypted.
}

// New takes address and key from the node's own configuration. The files moreCAs name further trusted CAs.
func New(settings config.Config, moreCAs ...string) (*Client, error) {
	address, err := Dialable("bind.metrics", settings.Bind.Metrics)
	if err != nil {
		return nil, err
	}
	scheme, encryption := "http", (*tls.Config)(nil)
	if settings.Admin.TLS.Cert != "" {
		host, _, _ := net.SplitHostPort(address) // Dialable has joined it
		scheme, encryption = "https", tlsfiles.Admin(&settings).Client(&settings, host, moreCAs...)
	}
	client := At(scheme+"://"+address, "", encryption)
	client.id, client.key = settings.NodeID, settings.Admin.APIKey
	return client, nil
}

// unknownID is the id of a node of which only the URL is known.
const unknownID = -1

// At returns a client for the listener at a URL such as https://node-1.example:10001. The key may be empty.
// It is not sent to another machine over plain HTTP.
func At(base, key string, encryption *tls.Config) *Client {
	client := &Client{id: unknownID, base: base, key: key, tls: encryption, http: &http.Client{
		// No proxy: the one in the environment is for the internet, and this is one of our own nodes.
		Transport: &http.Transport{TLSClientConfig: encryption},
		// A redirect could take the credentials to another host, or to plain HTTP.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	if key != "" && !IsConfidential(base) {
		client.key, client.keyOmitted = "", true
	}
	return client
}

// DialEachRequest makes the client connect with dial, which is nil for TCP, and keep no connection open.
func (a *Client) DialEachRequest(dial func(ctx context.Context, network, address string) (net.Conn, error)) {
	a.http.Transport = &http.Transport{TLSClientConfig: a.tls, DialContext: dial, DisableKeepAlives: true}
}

// PreferCertificate makes a client from New present this certificate in place of the node's own, provided
// that the listener accepts its CA: it may be meant for the Kafka listeners only.
func (a *Client) PreferCertificate(certificate *tls.Certificate) {
	if a.tls == nil {
		return
	}
	fallback := a.tls.GetClientCertificate
	a.tls.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		if request.SupportsCertificate(certificate) == nil {
			return certificate, nil
		}
		return fallback(request)
	}
}

// name returns how errors refer to the node.
func (a *Client) name() string {
	if a.id == unknownID {
		return "the node"
	}
	return fmt.Sprintf("node %d", a.id)
}

// Over returns a client that reaches a node through transport, as the console does within its process.
func Over(transport http.RoundTripper, node int32) *Client {
	return &Client{id: node, base: fmt.Sprintf("http://node-%d", node), http: &http.Client{Transport: transport}}
}

// Dialable converts a bind address to an address that this machine can connect to. The argument key names the
// setting in errors.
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

// Ready returns the node's readiness message, or an error with the reason why it does not serve clients. A
// node with a full disk is ready, since it serves consumers. If replicas is set, the node's replicas must
// also have caught up.
func (a *Client) Ready(ctx context.Context, replicas bool) (message string, err error) {
	path := "/readyz?exclude=disk"
	if replicas {
		path += "&include=copies"
	}
	code, body, err := a.probe().Call(ctx, RequestTimeout, http.MethodGet, path, nil)
	if err == nil && code != http.StatusOK {
		err = fmt.Errorf("%s is not ready: %s", a.name(), refusal(code, body))
	}
	return strings.TrimSpace(string(body)), err
}

// probe returns a client for the public readiness route, which sends no secret and never prompts. At the
// address of the node's own configuration it accepts any certificate: after a refused renewal a node serves
// one that is in no file any more, and must not be restarted for that.
func (a *Client) probe() *Client {
	probe := *a
	probe.login, probe.key = nil, ""
	if a.tls != nil && a.tls.VerifyConnection != nil { // Only New sets it.
		unverified, client := a.tls.Clone(), *a.http
		unverified.VerifyConnection = nil
		client.Transport = &http.Transport{TLSClientConfig: unverified, DisableKeepAlives: true}
		probe.http = &client
	}
	return &probe
}

// Tree asks for the actors of the node.
func (a *Client) Tree(ctx context.Context) (admin.Tree, error) {
	var tree admin.Tree
	return tree, a.Read(ctx, "/admin/tree", &tree)
}

// BinaryTree is like Tree, in an encoding that is faster to read. It is for calls within a cluster.
func (a *Client) BinaryTree(ctx context.Context) (tree admin.Tree, err error) {
	decode := func(body []byte) (err error) {
		tree, err = admin.DecodeTree(body)
		return err
	}
	err = a.callAndDecode(ctx, RequestTimeout, http.MethodGet, admin.BinaryTreePath, nil, decode)
	return tree, err
}

// Read sends a GET request for path and decodes the JSON response.
func (a *Client) Read(ctx context.Context, path string, into any) error {
	return a.callJSON(ctx, RequestTimeout, http.MethodGet, path, nil, into)
}

// Clients returns the open Kafka connections of the node.
func (a *Client) Clients(ctx context.Context) (clients admin.Clients, err error) {
	err = a.Read(ctx, "/admin/clients", &clients)
	return clients, err
}

// Config returns the settings that the node applies.
func (a *Client) Config(ctx context.Context) (settings admin.NodeConfig, err error) {
	err = a.Read(ctx, "/admin/config", &settings)
	return settings, err
}

// Events asks for the events of all nodes.
func (a *Client) Events(ctx context.Context, query events.Query) (report events.Report, err error) {
	path := "/admin/events?" + admin.EventParameters(query).Encode()
	err = a.callJSON(ctx, changeTimeout, http.MethodGet, path, nil, &report)
	return report, err
}

// KillClients closes the selected connections of the node, and returns them.
func (a *Client) KillClients(ctx context.Context, selection admin.KillClients) (admin.Clients, error) {
	var closed admin.Clients
	err := a.callJSON(ctx, changeTimeout, http.MethodPost, "/admin/clients/kill", selection, &closed)
	return closed, err
}

// callJSON sends a request that has to be answered with status 200, and decodes the response.
func (a *Client) callJSON(
	ctx context.Context, within time.Duration, method, path string, request, into any,
) error {
	decode := func(body []byte) error { return json.Unmarshal(body, into) }
	return a.callAndDecode(ctx, within, method, path, request, decode)
}

func (a *Client) callAndDecode(
	ctx context.Context, within time.Duration, method, path string, request any, decode func([]byte) error,
) error {
	code, body, err := a.Call(ctx, within, method, path, request)
	switch {
	case err != nil:
		return err
	case code != http.StatusOK:
		return &RefusedError{Code: code, text: fmt.Sprintf("%s at %s: %s", a.name(), a.base, refusal(code, body))}
	case len(body) == MaxResponseBytes:
		return fmt.Errorf("%s at %s has more to tell than the %d MiB that this command reads",
			a.name(), a.base, MaxResponseBytes>>20)
	}
	if err := decode(body); err != nil {
		return undecodable(a.base, err)
	}
	return nil
}

// RefusedError is a response with an error status, and the node's reason.
type RefusedError struct {
	Code int // HTTP status
	text string
}

func (r *RefusedError) Error() string { return r.text }

// Change asks for a change of the cluster. The error says why it is not possible.
func (a *Client) Change(ctx context.Context, change admin.Change) (admin.Changed, error) {
	return a.Do(ctx, http.MethodPost, change.Action().Path, change)
}

// Preview asks what a change would do. The error says why it is not possible. A node of the last release has
// no previews, so during an upgrade only what holds for every cluster is known.
func (a *Client) Preview(ctx context.Context, change admin.Change) (preview admin.Preview, err error) {
	action := change.Action()
	err = a.do(ctx, http.MethodPost, action.PreviewPath(), change, &preview)
	if refused, is := errors.AsType[*RefusedError](err); is && refused.Code == http.StatusNotFound {
		return action.Preview, nil
	}
	return preview, err
}

// Do sends a request whose response is an admin.Changed. A status other than 200 or 202 is a *RefusedError.
func (a *Client) Do(ctx context.Context, method, path string, request any) (admin.Changed, error) {
	var changed admin.Changed
	err := a.do(ctx, method, path, request, &changed)
	return changed, err
}

func (a *Client) do(ctx context.Context, method, path string, request, into any) error {
	return a.doWithin(ctx, changeTimeout, method, path, request, into)
}

func (a *Client) doWithin(ctx context.Context, within time.Duration, method, path string, request, into any,
) error {
	code, body, err := a.Call(ctx, within, method, path, request)
	switch {
	case err != nil:
		return err
	case code != http.StatusOK && code != http.StatusAccepted:
		return &RefusedError{Code: code, text: refusal(code, body)}
	case len(body) == MaxResponseBytes:
		return fmt.Errorf("the answer of %s has more than the %d MiB that this command reads", a.name(),
			MaxResponseBytes>>20)
	}
	if err := json.Unmarshal(body, into); err != nil {
		return undecodable(a.base, err)
	}
	return nil
}

// Job starts a backup or restore job, or polls its progress. The result of a finished job is decoded into
// result. The error says why the job was refused or has failed.
func (a *Client) Job(ctx context.Context, method, path string, request, result any) (admin.Job, error) {
	job := admin.Job{Result: result}
	code, body, err := a.Call(ctx, changeTimeout, method, path, request)
	switch {
	case err != nil:
		return job, err
	case code != http.StatusOK && code != http.StatusAccepted:
		return job, &RefusedError{Code: code, text: refusal(code, body)}
	case len(body) == MaxResponseBytes:
		return job, fmt.Errorf("%s has finished, but its result has more than the %d MiB that this command "+
			"reads", a.name(), MaxResponseBytes>>20)
	}
	if err := json.Unmarshal(body, &job); err != nil {
		return job, undecodable(a.base, err)
	}
	return job, nil
}

// Call sends a request and returns the status and the body of the response. Of the statuses, only 401 and 403
// are errors.
func (a *Client) Call(
	ctx context.Context, within time.Duration, method, path string, content any,
) (code int, body []byte, err error) {
	var text []byte
	if content != nil {
		if text, err = json.Marshal(content); err != nil {
			panic("BUG: request: " + err.Error())
		}
	}
	got, err := a.withLogin(func(authorization string) (reply, error) {
		ctx, cancel := context.WithTimeout(ctx, within) // a prompt for the password does not count
		defer cancel()
		return a.send(ctx, method, path, text, authorization)
	})
	return got.code, got.body, err
}

// reply is a response that was read.
type reply struct {
	code   int
	header http.Header
	body   []byte
}

func (a *Client) send(
	ctx context.Context, method, path string, content []byte, authorization string,
) (reply, error) {
	address := a.base + a.withNodeParameter(path)
	request, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(content))
	if err != nil {
		return reply{}, err
	}
	request.Header.Set("Content-Type", "application/json")
	if authorization != "" {
		request.Header.Set("Authorization", authorization)
	} else if a.key != "" {
		request.Header.Set(admin.APIKeyHeader, a.key)
	}
	response, err := a.http.Do(request)
	if err != nil {
		return reply{}, a.explainTransportError(err)
	}
	defer func() { _ = response.Body.Close() }() // it was read, or the call failed
	body, err := io.ReadAll(io.LimitReader(response.Body, MaxResponseBytes))
	if err != nil {
		return reply{}, fmt.Errorf("%s closed the connection in the middle of its answer: %w", a.name(), err)
	}
	if response.StatusCode == http.StatusBadRequest && bytes.Contains(body, []byte(wantsHTTPS)) {
		if a.id == unknownID {
			return reply{}, fmt.Errorf("%s %w: begin the admin URL with https://", a.base, ErrHTTPS)
		}
		return reply{}, fmt.Errorf("%s at %s speaks HTTPS, but this configuration has no admin.tls.cert; "+
			"give the command the configuration of the node", a.name(), a.base)
	}
	handled := response.StatusCode < http.StatusMultipleChoices || response.StatusCode == http.StatusNotFound
	if a.of != nil && handled && response.Header.Get(admin.NodeHeader) == "" {
		return reply{}, fmt.Errorf("%s does not confirm that node %d has answered: a proxy may drop the "+
			"response header %s", a.name(), *a.of, admin.NodeHeader)
	}
	return reply{response.StatusCode, response.Header, body}, nil
}

// ErrHTTPS says that the listener at an http:// URL expects TLS.
var ErrHTTPS = errors.New("speaks HTTPS")

// wantsHTTPS is what net/http answers a request without TLS where it expects some.
const wantsHTTPS = "HTTP request to an HTTPS server"

// explainTransportError adds advice to the error of a request that got no response.
func (a *Client) explainTransportError(err error) error {
	switch {
	case errors.As(err, new(x509.HostnameError)):
		return fmt.Errorf("the certificate of %s is for another host; use one of its names in the admin URL: %w",
			a.base, err)
	case a.id == unknownID && errors.As(err, new(x509.CertificateInvalidError)):
		return fmt.Errorf("the certificate of %s is not valid: %w", a.base, err)
	case a.id == unknownID && errors.As(err, new(*tls.CertificateVerificationError)):
		return fmt.Errorf("the certificate of %s is not trusted; --ca names its authority: %w", a.base, err)
	case a.id == unknownID:
		return fmt.Errorf("%s does not answer; check the admin URL and --cert: %w", a.base, err)
	case errors.Is(err, certs.ErrUntrustedServer):
		return fmt.Errorf("%s: %w; this configuration has to fit the node, or --ca has to name the authority. "+
			"If the certificate has just been changed, the node's log says whether it was loaded", a.name(), err)
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("%s at %s speaks plain HTTP, but this configuration has admin.tls.cert; "+
			"restart the node if it was added after the start", a.name(), a.base)
	case strings.Contains(err.Error(), "remote error: tls:"): // the type is private to crypto/tls
		return fmt.Errorf("%s refuses the certificate of this command, which is that of admin.tls.cert; "+
			"it has to be valid for clients too, and signed by an authority in admin.tls.ca: %w", a.name(), err)
	case a.tls != nil && wasClosed(err):
		// With TLS 1.3 the node judges the certificate while the request is being written. If that write fails
		// first, net/http drops the alert that says why.
		return fmt.Errorf("%s has closed the connection: it has stopped, or refuses the certificate of this "+
			"command, which is that of admin.tls.cert: %w", a.name(), err)
	}
	return fmt.Errorf("%s does not answer; is it running? %w", a.name(), err)
}

func wasClosed(err error) bool {
	return errors.Is(err, net.ErrClosed) || errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET)
}

// undecodable is the error for a response that is not what a node sends.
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
