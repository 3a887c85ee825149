package session

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

func TestADerivedAddressIsVerifiedWithoutCredentials(t *testing.T) {
	listener := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization")+r.Header.Get(admin.APIKeyHeader) != "" {
			t.Error("got credentials before the cluster id was compared")
		}
		fmt.Fprint(w, `{"cluster_id": "near", "node_id": 1}`)
	}))
	defer listener.Close()
	s := New(World{Context: t.Context(), Environ: []string{"CHRONIK_ADMIN_API_KEY=key"}}, &Flags{User: new("ann")})
	s.target = &target{Profile: Profile{User: "ann", Password: "secret"}}
	for who, accepted := range map[identity]bool{{"near", 1}: true, {"near", 2}: false, {"far", 1}: false} {
		_, err := s.verifiedURL(seed{identity: who, address: listener.Listener.Addr().String(), adminURL: listener.URL, tagged: true, local: true})
		if (err == nil) != accepted {
			t.Errorf("%v: got %v, want accepted: %v", who, err, accepted)
		}
	}
	if _, err := s.verifiedURL(seed{}); err == nil || !strings.Contains(err.Error(), "older version") {
		t.Errorf("a broker without the tag: got %v", err)
	}
}

func TestOnlyAVerifiedBrokerNamesFurtherHTTPSHosts(t *testing.T) {
	found := seed{address: "typed.example:9092", advertised: "other.example"}
	for verified, want := range map[bool]string{false: "typed.example", true: "typed.example other.example"} {
		if got := found.hosts(&url.URL{Scheme: "https", Host: "[::]:10001"}, verified); strings.Join(got, " ") != want {
			t.Errorf("verified %v: got %q, want %s", verified, got, want)
		}
	}
}

func TestABrokerElsewhereNeverLeadsToThisMachine(t *testing.T) {
	found := seed{address: "typed.example:9092", advertised: "localhost"}
	for _, bound := range []string{"127.0.0.1:10001", "[::1]:10001", "0.0.0.0:10001"} {
		if got := found.hosts(&url.URL{Scheme: "http", Host: bound}, true); strings.Join(got, " ") != "typed.example" {
			t.Errorf("%s: got %q, want only the host that was typed", bound, got)
		}
	}
}

func TestALoginFollowsNoAddressFromPlainHTTP(t *testing.T) {
	var status admin.Status
	status.Nodes = []admin.NodeStatus{{Alive: true, Kafka: "b.example:9092"}}
	for _, test := range []struct {
		url, user string
		follows   bool
	}{
		{"http://a.example", "", true}, {"http://a.example", "ann", false},
		{"https://a.example", "ann", true}, {"http://localhost", "ann", true},
	} {
		at := target{Profile: Profile{AdminURL: test.url, User: test.user}}
		if got, err := at.serversIn(&status); (len(got) == 1) != test.follows || (err == nil) != test.follows {
			t.Errorf("%+v: got %q and %v", test, got, err)
		}
	}
}
