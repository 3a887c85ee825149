package admin

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// TestAPageThatFailsInsideIsAnError: who asks from a goroutine of their own does not take the node down with it.
func TestAPageThatFailsInsideIsAnError(t *testing.T) {
	broken := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("broken") })
	way := consoleTransport{routes: broken, node: 1}
	answer, err := way.RoundTrip(httptest.NewRequest(http.MethodGet, "/admin/status", http.NoBody))
	if err == nil {
		t.Errorf("got %+v, want an error", answer)
	}
}
