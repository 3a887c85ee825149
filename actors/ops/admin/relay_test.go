package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/raftactor/link"
)

// linked returns a link to a node whose listener is that actor.
func linked(other kit.Address) kit.Address {
	return kit.AddressFor("link", func(m any) {
		call := m.(link.Call)
		other.Tell(link.Incoming{
			From: 7, Service: call.Service, Timeout: call.Timeout, Body: call.Body,
			ReplyTo: kit.AddressFor("answer", func(m any) {
				answer := m.(link.Answer)
				call.ReplyTo.Tell(link.Returned{Token: call.Token, Body: answer.Body, Err: answer.Err})
			}),
		})
	})
}

// A node shows the pages of another one to those who may make changes, whatever key that one has.
func TestPagesOfOtherNodesAreShown(t *testing.T) {
	system := newSystem(t)
	other := options()
	other.Address, other.APIKey, other.Owner = "127.0.0.1:0", "of the other", kit.AddressFor("owner", func(any) {})
	other.Status = func() Status { return Status{NodeID: 8, ClusterID: "there"} }
	other.Clients = func() []Client { return []Client{{User: "User:ann"}} }
	link8 := linked(system.Spawn("other", Spec(other)))
	o := options()
	o.APIKey = "secret"
	o.Link = func(node int32) kit.Address {
		if node == 8 {
			return link8
		}
		return kit.Address{}
	}
	h := Routes(o)
	for _, one := range []struct {
		path, key string
		status    int
		want      string
	}{
		{"/admin/clients?node=8", "secret", http.StatusOK, "User:ann"},
		{"/admin/status?node=8", "secret", http.StatusOK, `"cluster_id": "there"`},
		{"/metrics?a=b&node=8", "secret", http.StatusOK, "chronik_things_total 3"},
		{"/no/such?node=8", "secret", http.StatusNotFound, "not found"},
		{"/admin/status?node=7", "secret", http.StatusOK, `"cluster_id": "cluster"`},
		{"/admin/status?node=8", "", http.StatusUnauthorized, APIKeyHeader},
		{"/admin/status?node=9", "secret", http.StatusBadGateway, "node 9 does not answer"},
		{"/admin/status?node=all", "secret", http.StatusBadRequest, "is not the id of a node"},
	} {
		w := call(h, "GET", one.path, "10.0.0.1:5", one.key)
		if w.Code != one.status || !strings.Contains(w.Body.String(), one.want) {
			t.Errorf("%s with key %q: got %d, %s, want %d, %s", one.path, one.key, w.Code, w.Body, one.status, one.want)
		}
		from := w.Header().Get(NodeHeader)
		if one.status == http.StatusOK && !strings.HasSuffix(one.path, "node="+from) {
			t.Errorf("%s: the answer claims to be from node %q", one.path, from)
		}
	}
}

// A node makes a change for another one only if the table marks the route as relayed.
func TestChangesAreNotPassedOn(t *testing.T) {
	o := options()
	o.Change = func(context.Context, Change) error { t.Error("a change was made"); return nil }
	s, answers := newServer(o), make(chan link.Answer, 1)
	s.onIncoming(link.Incoming{
		Body: []byte("POST /admin/rebalance HTTP/1.1\r\nHost: node\r\n\r\n"), Timeout: time.Minute,
		ReplyTo: kit.AddressFor("caller", func(m any) { answers <- m.(link.Answer) }),
	})
	if got := <-answers; !strings.HasPrefix(string(got.Body), "HTTP/1.1 405") {
		t.Errorf("got %s, %v", got.Body, got.Err)
	}
}

// A program in the process of a node gets the pages of each node, not always those of its own.
func TestProgramsInsideReachOtherNodes(t *testing.T) {
	system := newSystem(t)
	other := options()
	other.Address, other.Owner = "127.0.0.1:0", kit.AddressFor("owner", func(any) {})
	other.Status = func() Status { return Status{NodeID: 8, ClusterID: "there"} }
	link8 := linked(system.Spawn("other", Spec(other)))
	o := options()
	o.Link = func(int32) kit.Address { return link8 }
	for node, want := range map[int32]string{7: `"cluster_id": "cluster"`, 8: `"cluster_id": "there"`} {
		answer, err := ConsoleTransport(Routes(o), node, "", acl.Groups{}, "127.0.0.1:5").RoundTrip(httptest.NewRequest("GET", "/admin/status", http.NoBody))
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(answer.Body)
		_ = answer.Body.Close()
		if err != nil || !strings.Contains(string(body), want) {
			t.Errorf("node %d: got %s, %v, want %s", node, body, err, want)
		}
	}
}

// A node makes a few pages for others at a time; more of them wait, up to a bound. It refuses one that is too
// large to be passed on.
func TestPagesForOthersAreBounded(t *testing.T) {
	large := &bufferedResponse{header: http.Header{}}
	if _, err := large.Write(make([]byte, maxRelayedBytes)); err != nil || large.cut {
		t.Errorf("a page of %d bytes: %v", maxRelayedBytes, err)
	}
	if _, err := large.Write([]byte("x")); err == nil || !large.cut {
		t.Error("a larger one is taken")
	}
	s := newServer(options())
	for range maxRunningRelays {
		s.relaying <- struct{}{}
	}
	answers := make(chan link.Answer, maxQueuedRelays+1)
	for range maxQueuedRelays + 1 {
		s.onIncoming(link.Incoming{
			Body: []byte("GET /admin/status HTTP/1.1\r\nHost: node\r\n\r\n"), Timeout: time.Minute,
			ReplyTo: kit.AddressFor("caller", func(m any) { answers <- m.(link.Answer) }),
		})
	}
	if got := <-answers; !errors.Is(got.Err, link.ErrBusy) || len(answers) > 0 {
		t.Errorf("got %v and %d more, want one refusal: %v", got.Err, len(answers), link.ErrBusy)
	}
	for range maxRunningRelays {
		<-s.relaying
	}
	for range maxQueuedRelays {
		if got := <-answers; got.Err != nil {
			t.Errorf("got %v for a page that has waited", got.Err)
		}
	}
}

func TestAMarkedChangeIsRelayedWithItsBodyAndCaller(t *testing.T) {
	routes := []Route{route("POST /admin/echo", alterCluster, func(o *Options, w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, "%d %v %s key=%s.", o.Status().NodeID, auditCaller(r), body, r.Header.Get(APIKeyHeader))
	}, "").relayed()}
	other := options()
	other.Status = func() Status { return Status{NodeID: 8} }
	peer := newServer(other)
	peer.handler = newRouter(other, routes)
	o := options()
	o.APIKey = "secret"
	o.Link = func(node int32) kit.Address {
		return linked(kit.AddressFor("admin", func(m any) {
			if incoming := m.(link.Incoming); node == 8 {
				peer.onIncoming(incoming)
			} else {
				incoming.Refuse(errors.New("changes are not passed on"))
			}
		}))
	}
	h := newRouter(o, routes)
	for _, test := range []struct {
		node, key, body string
		status          int
		want            string
	}{
		{"8", "secret", "hello", 200, "8 {192.0.2.1 } hello key=."},
		{"7", "secret", "hello", 200, "7 {192.0.2.1 } hello"},
		{"8", "", "hello", 401, APIKeyHeader},
		{"8", "secret", strings.Repeat("x", changeBytes+1), 400, "too large"},
		{"9", "secret", "hello", 502, "node 9 does not answer: changes are not passed on"},
	} {
		r, w := httptest.NewRequest("POST", "/admin/echo?node="+test.node, strings.NewReader(test.body)), httptest.NewRecorder()
		r.Header.Set(APIKeyHeader, test.key)
		r.Header.Set(principalHeader, "User:claimed")
		h.ServeHTTP(w, r)
		if w.Code != test.status || !strings.Contains(w.Body.String(), test.want) {
			t.Errorf("node %s: got %d %s, want %d %s", test.node, w.Code, w.Body, test.status, test.want)
		}
	}
	answer, err := ConsoleTransport(h, 8, "User:zoë\n+", acl.Groups{}, "[::1]:5").RoundTrip(httptest.NewRequest("POST", "/admin/echo", nil))
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := io.ReadAll(answer.Body); !strings.HasPrefix(string(got), "8 {::1 User:zoë\n+}") {
		t.Errorf("got %q, want the caller at node 8", got)
	}
}
