package pages

import (
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/console"
)

// TestALongListIsSearchedAndCut: words are found in any order and letter case, and a page that is not there is the
// nearest one.
func TestALongListIsSearchedAndCut(t *testing.T) {
	var all []string
	for i := range 1000 {
		all = append(all, fmt.Sprintf("Orders-%03d", i))
	}
	for _, test := range []struct {
		query        string
		found, pages int
		first        string
		before       bool
	}{
		{"", 1000, 20, "Orders-000", false},
		{"page=20", 1000, 20, "Orders-950", true},
		{"page=999", 1000, 20, "Orders-950", true},
		{"page=-3", 1000, 20, "Orders-000", false},
		{"q=99+ORDERS", 19, 1, "Orders-099", false},
		{"q=nothing", 0, 1, "", false},
	} {
		query, err := url.ParseQuery(test.query)
		if err != nil {
			t.Fatal(err)
		}
		l := listOf(&pageRequest{path: "/topics", query: query}, all, func(name string) string { return name })
		first := ""
		if len(l.Rows) > 0 {
			first = l.Rows[0]
		}
		if l.Found != test.found || l.Pages != test.pages || first != test.first || (l.Previous != "") != test.before {
			t.Errorf("%s: got %d in %d pages from %q, before %q", test.query, l.Found, l.Pages, first, l.Previous)
		}
	}
}

// TestSessionsAreBoundedAndEnd: the one that was not used for longest is evicted, and none lasts for ever.
func TestSessionsAreBoundedAndEnd(t *testing.T) {
	now := time.Unix(0, 0)
	s := &sessions{host: &console.Host{}, now: func() time.Time { return now }, live: make(map[[32]byte]*loginSession)}
	first := s.open(console.Entry{}).Value
	second := s.open(console.Entry{}).Value
	for i := range maxSessions - 2 {
		now = now.Add(time.Millisecond)
		s.open(console.Entry{})
		if i == 0 {
			s.live[key(first)].used = now
		}
	}
	s.open(console.Entry{})
	if len(s.live) != maxSessions || s.live[key(second)] != nil || s.live[key(first)] == nil {
		t.Errorf("got %d sessions, want %d without the second", len(s.live), maxSessions)
	}
	now = now.Add(sessionIdle + time.Second)
	if _, in := s.find(first); in || s.live[key(first)] != nil {
		t.Error("a session that nobody has used for long is there still")
	}
}
