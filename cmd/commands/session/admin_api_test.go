package session

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

func TestALoginForKafkaDoesNotEndTheTrustInALocalCaller(t *testing.T) {
	listener := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			http.Error(w, "User:monitor lacks the permission ALTER", http.StatusForbidden)
			return
		}
		_, _ = io.WriteString(w, "{}") // The client reports a failure.
	}))
	defer listener.Close()
	settings := config.Default()
	settings.Access.ACLs, settings.Bind.Metrics = true, listener.Listener.Addr().String()
	settings.Admin.RequireLogin = false
	s := New(World{Context: t.Context(), Stdout: io.Discard}, &Flags{User: new("monitor")})
	s.target = &target{Profile: Profile{User: "monitor", Password: "secret"}}
	node, err := s.NodeOf(&settings)
	if err != nil {
		t.Fatal(err)
	}
	if err := node.Read(t.Context(), "/admin/log", &struct{}{}); err != nil {
		t.Error(err)
	}
}
