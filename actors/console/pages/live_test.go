package pages

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/console"
)

// patient is an answer that takes deadlines.
type patient struct{ *httptest.ResponseRecorder }

func (patient) SetWriteDeadline(time.Time) error { return nil }

// TestFollowersShareWhatTheyAreSent: the bytes of a part are those of all who follow a page, so nobody writes
// into them, nor behind them.
func TestFollowersShareWhatTheyAreSent(t *testing.T) {
	answer := patient{httptest.NewRecorder()}
	out := stream{w: answer, control: http.NewResponseController(answer)}
	buffer := []byte("a\nb.")
	if err := out.send("live", buffer[:3]); err != nil {
		t.Fatal(err)
	}
	if got := answer.Body.String(); got != "event: live\ndata: a\ndata: b\n\n" {
		t.Errorf("got %q", got)
	}
	if string(buffer) != "a\nb." {
		t.Errorf("got %q, want that the bytes behind the part stay", buffer)
	}
}

// TestAProxyThatHidesIsNoPersonHere: one that says nothing of itself speaks HTTP/1.0, as no browser does, or
// its browser sends forms from another address.
func TestAProxyThatHidesIsNoPersonHere(t *testing.T) {
	s := &site{host: &console.Host{Open: true}}
	for _, test := range []struct {
		origin string
		minor  int
		in     bool
	}{
		{"", 1, true},
		{"http://localhost:10001", 1, true},
		{"http://127.0.0.1:10001", 1, true},
		{"https://chronik.example", 1, false},
		{"", 0, false},
	} {
		r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:10001/topics", http.NoBody)
		r.RemoteAddr, r.ProtoMinor = "127.0.0.1:5", test.minor
		if test.origin != "" {
			r.Header.Set("Origin", test.origin)
		}
		if problem := s.refusal(r); (problem == "") != test.in {
			t.Errorf("%+v: got %q", test, problem)
		}
	}
}
