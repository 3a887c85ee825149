package session

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestOnlyTheRegistryOfTheClusterIsAccepted(t *testing.T) {
	for id, want := range map[string]bool{"ours": true, "theirs": false, "": false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(clusterIDHeader, id)
			w.WriteHeader(http.StatusUnauthorized)
		}))
		if err := verifyRegistry(t.Context(), new(registryTransport), server.URL, "ours"); (err == nil) != want {
			t.Errorf("cluster id %q: got %v", id, err)
		}
		server.Close()
	}
}

// ownRegistry only builds a client, so this test makes no connection.
func TestTheLoginDoesNotReachARegistryUnencrypted(t *testing.T) {
	s := Session{flags: new(Flags), target: &target{Profile: Profile{User: "ann", Password: "secret"}}}
	if _, err := s.ownRegistry("http://node.invalid:8081", new(registryTransport)); err == nil || !strings.Contains(err.Error(), "registry.tls.cert") {
		t.Errorf("got %v", err)
	}
	if _, err := s.ownRegistry("https://node.invalid:8081", new(registryTransport)); err != nil {
		t.Error(err)
	}
}
