package secret

import (
	"errors"
	"net"
	"slices"
	"sync"
	"time"
)

// Limits on the resources that unauthenticated clients can use.
const (
	maxWaiting = 256 // connections whose handshake is in progress
	maxReports = 64  // reports in an hour
)

// Authenticator runs the listener's side of the handshake for incoming connections. It is safe for concurrent
// use.
type Authenticator struct {
	secret  Secret
	timeout time.Duration
	report  func(host string, err error)

	mu       sync.Mutex
	waiting  []pendingConn // the oldest first
	shut     bool
	reported map[string]bool // reports of this hour
	since    time.Time       // when the hour began
}

type pendingConn struct {
	conn net.Conn
	host string
}

// NewAuthenticator returns an Authenticator for a secret, which is set or TLSOnly. It calls report when it
// rejects a host, at most once an hour for each host and reason. A peer has the timeout to authenticate, and
// again for its next message.
func NewAuthenticator(secret Secret, timeout time.Duration, report func(host string, err error),
) *Authenticator {
	return &Authenticator{secret: secret, timeout: timeout, report: report, reported: make(map[string]bool)}
}

// Admit authenticates a new connection. It returns the connection to use from now on, with a deadline set for
// the next message, and the connection's key. The key is nil for a peer without a secret, which is admitted
// if Secret.IsOpen. After an error the connection is closed.
func (a *Authenticator) Admit(conn net.Conn) (net.Conn, []byte, error) {
	host := hostOf(conn)
	if !a.enter(pendingConn{conn, host}) {
		_ = conn.Close() // nobody has written to it
		return nil, nil, net.ErrClosed
	}
	defer a.leave(conn)
	key, sent, err := a.admit(conn)
	if err != nil {
		_ = conn.Close() // the handshake error is the one to return
		a.refused(host, err)
		return nil, nil, err
	}
	if len(sent) > 0 {
		conn = Rewind(conn, sent)
	}
	return conn, key, nil
}

func (a *Authenticator) admit(conn net.Conn) (key, sent []byte, err error) {
	if err := conn.SetDeadline(time.Now().Add(a.timeout)); err != nil {
		return nil, nil, err
	}
	key, sent, err = a.secret.accept(conn)
	if errors.Is(err, ErrNone) && a.secret.tlsOnly {
		explain(conn, "the other node "+tlsRequired)
		err = errPlaintext
	} else if errors.Is(err, ErrNone) {
		explain(conn, secretRequired)
	}
	if err != nil {
		return nil, nil, err
	}
	return key, sent, conn.SetDeadline(time.Now().Add(a.timeout))
}

func hostOf(conn net.Conn) string {
	address := conn.RemoteAddr().String()
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// enter registers a connection, and reports false after Shut. At maxWaiting it evicts the oldest connection
// of the host that has the most. That is hardly ever a real node, whose handshake takes two round trips.
func (a *Authenticator) enter(new pendingConn) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.shut {
		return false
	}
	if len(a.waiting) >= maxWaiting {
		perHost, most := map[string]int{}, 0
		for _, one := range a.waiting {
			perHost[one.host]++
			most = max(most, perHost[one.host])
		}
		i := slices.IndexFunc(a.waiting, func(one pendingConn) bool { return perHost[one.host] == most })
		_ = a.waiting[i].conn.Close() // its goroutine finds out
		a.waiting = slices.Delete(a.waiting, i, i+1)
	}
	a.waiting = append(a.waiting, new)
	return true
}

func (a *Authenticator) leave(conn net.Conn) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.waiting = slices.DeleteFunc(a.waiting, func(one pendingConn) bool { return one.conn == conn })
}

// Shut closes the connections whose handshake is in progress, and makes Admit reject all later ones.
func (a *Authenticator) Shut() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.shut = true
	for _, one := range a.waiting {
		_ = one.conn.Close() // its goroutine finds out
	}
	a.waiting = nil
}

// refused reports an authentication failure. It ignores I/O errors, which an operator cannot act on.
func (a *Authenticator) refused(host string, err error) {
	if !slices.Contains([]error{ErrNone, ErrOther, errUnknownProtocol, errPlaintext}, err) {
		return
	}
	if a.shouldReport(host + " " + err.Error()) {
		a.report(host, err)
	}
}

func (a *Authenticator) shouldReport(text string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if now := time.Now(); now.Sub(a.since) >= time.Hour {
		a.since = now
		clear(a.reported)
	}
	if a.reported[text] || len(a.reported) >= maxReports {
		return false
	}
	a.reported[text] = true
	return true
}

// Rewind returns a connection that first returns the bytes that a handshake has already read from conn.
func Rewind(conn net.Conn, read []byte) net.Conn { return &rewound{Conn: conn, ahead: read} }

type rewound struct {
	net.Conn
	ahead []byte
}

// Read implements net.Conn.
func (r *rewound) Read(memory []byte) (int, error) {
	if len(r.ahead) == 0 {
		return r.Conn.Read(memory)
	}
	n := copy(memory, r.ahead)
	r.ahead = r.ahead[n:]
	return n, nil
}
