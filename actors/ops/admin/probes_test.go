package admin

import (
	"errors"
	"net/http"
	"strings"
	"testing"
)

func TestLivenessIsIndependentOfReadiness(t *testing.T) {
	var notLive error
	o := options()
	o.Ready, o.Live = func() error { return errors.New("starting") }, func() error { return notLive }
	if w := call(newHandler(o), "GET", "/healthz", "10.0.0.1:5", ""); w.Code != http.StatusOK {
		t.Errorf("a node that is not ready: got status %d", w.Code)
	}
	notLive = errors.New("group-salaries-0 hangs")
	w := call(newHandler(o), "GET", "/healthz", "10.0.0.1:5", "")
	if w.Code != http.StatusServiceUnavailable || strings.Contains(w.Body.String(), "salaries") {
		t.Errorf("got %d %s, want 503 without the name of a topic", w.Code, w.Body)
	}
}
