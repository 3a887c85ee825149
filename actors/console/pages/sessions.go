package pages

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/console"
)

// Bounds of sessions.
const (
	maxSessions = 1000
	sessionIdle = 12 * time.Hour
	sessionTime = 7 * 24 * time.Hour
)

// sessions holds the login sessions of this node.
type sessions struct {
	host   *console.Host
	cookie string // its name; nodes on one machine share the cookies of a browser
	now    func() time.Time

	mu   sync.Mutex
	live map[[sha256.Size]byte]*loginSession // by the hash of the cookie's value
}

type loginSession struct {
	console.Entry
	begun, used time.Time
}

func newSessions(host *console.Host) *sessions {
	return &sessions{
		host: host, cookie: fmt.Sprintf("chronik-%d", host.NodeID), now: time.Now,
		live: make(map[[sha256.Size]byte]*loginSession),
	}
}

// open begins a session and returns the cookie for it.
func (s *sessions) open(entry console.Entry) *http.Cookie {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.live) >= maxSessions {
		s.evictOldest()
	}
	value, now := rand.Text(), s.now()
	s.live[key(value)] = &loginSession{Entry: entry, begun: now, used: now}
	return &http.Cookie{
		Name: s.cookie, Value: value, Path: "/", HttpOnly: true, SameSite: http.SameSiteStrictMode,
		Secure: s.host.HTTPS(),
	}
}

// evictOldest ends the least recently used session. The caller holds the lock.
func (s *sessions) evictOldest() {
	var oldest [sha256.Size]byte
	var used time.Time
	for key, one := range s.live {
		if used.IsZero() || one.used.Before(used) {
			oldest, used = key, one.used
		}
	}
	delete(s.live, oldest)
}

// find returns who has a session, and notes that it is used.
func (s *sessions) find(value string) (console.Entry, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, now := key(value), s.now()
	one := s.live[at]
	switch {
	case one == nil:
		return console.Entry{}, false
	case now.Sub(one.used) > sessionIdle, now.Sub(one.begun) > sessionTime,
		!one.Until.IsZero() && now.After(one.Until), s.host.IsRevoked(one.Entry):
		delete(s.live, at)
		return console.Entry{}, false
	}
	one.used = now
	return one.Entry, true
}

// close ends a session, and returns the address that ends it at the provider too, if there is one.
func (s *sessions) close(value string) (logoutURL string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if one := s.live[key(value)]; one != nil {
		logoutURL = one.LogoutURL
	}
	delete(s.live, key(value))
	return logoutURL
}

// key hashes a cookie's value, so that the session table does not contain usable cookies.
func key(value string) [sha256.Size]byte { return sha256.Sum256([]byte(value)) }
