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

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Each node passes questions on: GET /admin/clients?node=3 shows what node 3 has at /admin/clients, whose own
// listener may be open to its machine only. Question and answer are HTTP/1.1 and go over the link between the
// nodes.

const (
	// nodeParameter names the node whose page is wanted.
	nodeParameter = "node"
	// NodeHeader says which node an answer is from, if the call has named one. A version that does not know the
	// parameter answers for itself, without the header.
	NodeHeader = "X-Chronik-Node"

	relayTime   = 25 * time.Second // below replyTime, so that a silent node can be told
	mostRelayed = 4                // pages for other nodes that are made at the same time
	mostAsked   = 64               // those included that wait for their turn
	pageBytes   = 32 << 20         // a larger page is not passed on
)

// These headers name the caller of a relayed request, for the audit log. They are read only from peer links.
const (
	principalHeader = "X-Chronik-Principal"
	hostHeader      = "X-Chronik-Host"
)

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
	question, err := relayedRequest(w, r)
	if err != nil {
		http.Error(w, "cannot relay the request: "+err.Error(), http.StatusBadRequest)
		return
	}
	answer, err := o.askNode(r.Context(), int32(id), question)
	if err != nil {
		text := fmt.Sprintf("node %d does not answer: %v", id, err)
		if strings.Contains(err.Error(), refusedByOldNode) {
			text = fmt.Sprintf("node %d runs an older version, which does not have %s", id, r.Pattern)
		}
		http.Error(w, text, http.StatusBadGateway)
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

// refusedByOldNode is the error of a node that accepts only GET over its peer links.
const refusedByOldNode = "changes are not passed on"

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
	who := callerOf(r)
	relayed.Header.Set(principalHeader, url.QueryEscape(who.Principal))
	relayed.Header.Set(hostHeader, who.Host)
	return relayed, nil
}

// relayedCaller returns the caller that another node has named.
func relayedCaller(r *http.Request) caller {
	who := caller{source: fromPeer}
	who.Principal, _ = url.QueryUnescape(r.Header.Get(principalHeader)) // relayedRequest has escaped it
	who.Host, who.Listener = r.Header.Get(hostHeader), listenerName
	return who
}

// askNode sends a request over the link to another node.
func (o *Options) askNode(ctx context.Context, node int32, question *http.Request) (*http.Response, error) {
	if o.Link == nil {
		return nil, fmt.Errorf("this node knows no others")
	}
	var body bytes.Buffer
	if err := question.Write(&body); err != nil {
		return nil, err
	}
	answers := make(chan link.Returned, 1)
	o.Link(node).Tell(link.Call{
		Node: node, Service: link.ServicePages, Body: body.Bytes(), Timeout: relayTime,
		ReplyTo: kit.AddressFor("page", func(m any) { answers <- m.(link.Returned) }),
	})
	select {
	case m := <-answers:
		if m.Err != nil {
			return nil, m.Err
		}
		return http.ReadResponse(bufio.NewReader(bytes.NewReader(m.Body)), question)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// onIncoming has a page made for another node.
func (s *server) onIncoming(m link.Incoming) {
	select {
	case s.asked <- struct{}{}:
		go s.show(m)
	default:
		m.Refuse(link.ErrBusy)
	}
}

// page is an answer that goes to another node.
type page struct {
	header http.Header
	status int
	body   bytes.Buffer
	cut    bool // it was too large
}

func (p *page) Header() http.Header    { return p.header }
func (p *page) WriteHeader(status int) { p.status = status }

func (p *page) Write(more []byte) (int, error) {
	if p.body.Len()+len(more) > pageBytes {
		p.cut = true
		return 0, errLargePage
	}
	return p.body.Write(more)
}

var errLargePage = fmt.Errorf("the page has more than %d MiB: ask the node itself", pageBytes>>20)
