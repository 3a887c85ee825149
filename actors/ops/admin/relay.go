package admin

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/raftactor/link"
)

// Every node relays requests: GET /admin/clients?node=3 returns /admin/clients of node 3, whose own listener
// may be reachable only from its machine. Request and response travel as HTTP/1.1 over the peer link.

const (
	// nodeParameter names the node that is to serve a request.
	nodeParameter = "node"
	// NodeHeader says which node a response is from, if the call has named one.
	NodeHeader = "X-Chronik-Node"

	relayTimeout     = 25 * time.Second // below writeTimeout, so that the timeout can still be reported
	maxRunningRelays = 4                // requests of other nodes that are served concurrently
	maxQueuedRelays  = 64               // such requests, running or waiting
	maxRelayedBytes  = 32 << 20         // a larger response is refused
)

// These headers name the caller of a relayed request, for the audit log. They are read only from peer links.
const (
	principalHeader = "X-Chronik-Principal"
	hostHeader      = "X-Chronik-Host"
)

// relayMethod carries a relayed request.
var relayMethod = link.Method[*http.Request, *http.Response]{
	Service: link.ServicePages, Timeout: relayTimeout,
	Request:  httpCodec(http.ReadRequest),
	Response: httpCodec(func(r *bufio.Reader) (*http.Response, error) { return http.ReadResponse(r, nil) }),
}

func httpCodec[T interface{ Write(io.Writer) error }](read func(*bufio.Reader) (T, error)) link.Codec[T] {
	return link.Codec[T]{
		Encode: func(message T) ([]byte, error) {
			var body bytes.Buffer
			err := message.Write(&body)
			return body.Bytes(), err
		},
		Decode: func(body []byte) (T, error) { return read(bufio.NewReader(bytes.NewReader(body))) },
	}
}

// relay has an authorized request answered by the node that it names. If that is this node, local answers.
func (o *Options) relay(w http.ResponseWriter, r *http.Request, local http.HandlerFunc) {
	wanted := r.URL.Query().Get(nodeParameter)
	id, err := strconv.ParseInt(wanted, 10, 32)
	if err != nil {
		http.Error(w, strconv.Quote(wanted)+" is not the id of a node", http.StatusBadRequest)
		return
	}
	w.Header().Set(NodeHeader, strconv.FormatInt(id, 10))
	if int32(id) == o.Status().NodeID {
		local(w, r)
		return
	}
	request, err := relayedRequest(w, r)
	if err != nil {
		http.Error(w, "cannot relay the request: "+err.Error(), http.StatusBadRequest)
		return
	}
	answer, err := o.callPeer(r.Context(), int32(id), request)
	if err != nil {
		http.Error(w, fmt.Sprintf("node %d does not answer: %v", id, err), http.StatusBadGateway)
		return
	}
	for _, name := range []string{"Content-Type", "Content-Encoding", "X-Content-Type-Options"} {
		if value := answer.Header.Get(name); value != "" {
			w.Header().Set(name, value)
		}
	}
	w.WriteHeader(answer.StatusCode)
	_, _ = io.Copy(w, answer.Body) // fails only when the client has gone
}

// relayedRequest returns the request for the other node. It names the caller and has no credentials.
func relayedRequest(w http.ResponseWriter, r *http.Request) (*http.Request, error) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, changeBytes))
	if err != nil {
		return nil, err
	}
	address, query := *r.URL, r.URL.Query()
	query.Del(nodeParameter)
	address.RawQuery = query.Encode()
	method, _, _ := strings.Cut(r.Pattern, " ") // so HEAD travels as GET
	relayed, err := http.NewRequest(method, "http://node"+address.RequestURI(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"Accept", "Accept-Encoding", "Content-Type"} {
		relayed.Header.Set(name, r.Header.Get(name))
	}
	nameCaller(relayed, callerOf(r))
	return relayed, nil
}

// nameCaller tells the other node on whose behalf a request is relayed.
func nameCaller(relayed *http.Request, who caller) {
	relayed.Header.Set(principalHeader, url.QueryEscape(who.Principal))
	relayed.Header.Set(hostHeader, who.Host)
}

// relayedCaller returns the caller that another node has named.
func relayedCaller(r *http.Request) caller {
	who := caller{source: fromPeer}
	who.Principal, _ = url.QueryUnescape(r.Header.Get(principalHeader)) // relayedRequest has escaped it
	who.Host, who.Listener = r.Header.Get(hostHeader), listenerName
	return who
}

// callPeer sends a request over the link to another node.
func (o *Options) callPeer(ctx context.Context, node int32, request *http.Request) (*http.Response, error) {
	if o.Link == nil {
		return nil, fmt.Errorf("this node knows no others")
	}
	return relayMethod.Call(ctx, link.LinksFunc(o.Link), node, request)
}

// onIncoming serves a request that another node has relayed, or refuses it if the queue is full.
func (s *server) onIncoming(m link.Incoming) {
	select {
	case s.queued <- struct{}{}:
		go s.serveRelayed(m)
	default:
		m.Refuse(link.ErrBusy)
	}
}

// bufferedResponse is an http.ResponseWriter that collects a response for another node or for the console.
type bufferedResponse struct {
	header http.Header
	status int
	body   bytes.Buffer
	cut    bool // it was too large
}

func (p *bufferedResponse) Header() http.Header    { return p.header }
func (p *bufferedResponse) WriteHeader(status int) { p.status = status }

func (p *bufferedResponse) Write(more []byte) (int, error) {
	if p.body.Len()+len(more) > maxRelayedBytes {
		p.cut = true
		return 0, errResponseTooLarge
	}
	return p.body.Write(more)
}

var errResponseTooLarge = fmt.Errorf("the page has more than %d MiB: ask the node itself",
	maxRelayedBytes>>20)
