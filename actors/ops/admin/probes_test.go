package admin

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestLivenessIsIndependentOfReadiness(t *testing.T) {
	var notLive error
	o := options()
	o.Ready, o.Live = func() error { return errors.New("starting") }, func() error { return notLive }
	if w := call(Routes(o), "GET", "/healthz", "10.0.0.1:5", ""); w.Code != http.StatusOK {
		t.Errorf("a node that is not ready: got status %d", w.Code)
	}
	notLive = errors.New("group-salaries-0 hangs")
	w := call(Routes(o), "GET", "/healthz", "10.0.0.1:5", "")
	if w.Code != http.StatusServiceUnavailable || strings.Contains(w.Body.String(), "salaries") {
		t.Errorf("got %d %s, want 503 without the name of a topic", w.Code, w.Body)
	}
}

func TestOnlyALocalCallerGetsALongTurnToStop(t *testing.T) {
	var got StopQuery
	o := options()
	o.CanStop = func(_ context.Context, asked StopQuery) error { got = asked; return nil }
	for from, want := range map[string]time.Duration{"127.0.0.1:5": 10 * time.Minute, "10.0.0.1:5": 10 * time.Second} {
		w := call(Routes(o), "GET", "/admin/can-stop?wait=1s&delay=1h", from, "")
		if w.Code != http.StatusOK || got.Delay != want {
			t.Errorf("from %s: got status %d and a delay of %v, want %v", from, w.Code, got.Delay, want)
		}
	}
}
