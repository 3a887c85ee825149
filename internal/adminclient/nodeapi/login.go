package nodeapi

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// login holds the credentials of a Client. The clients that Of derives share it.
type login struct {
	authorization func() (string, error)
	needed        atomic.Bool // every request carries the credentials
	insecure      bool        // they would cross the network unencrypted, and are never sent
}

// LogIn gives the client credentials. The function authorization returns the value of that header. It may
// prompt, and is called at most once: before the first request if preemptive is set, else after a refusal.
func (a *Client) LogIn(authorization func() (string, error), preemptive bool) {
	a.login = &login{authorization: sync.OnceValues(authorization), insecure: !IsConfidential(a.base)}
	a.login.needed.Store(preemptive && !a.login.insecure)
}

// IsConfidential reports whether requests to a URL are encrypted or stay on this machine. It does not resolve
// names, since DNS could return another address when the connection is made.
func IsConfidential(base string) bool {
	at, err := url.Parse(base)
	return err == nil && (at.Scheme == "https" || IsLocal(at.Hostname()))
}

// IsLocal reports whether a host is localhost or an IP address of this machine. It resolves no name.
func IsLocal(host string) bool {
	ip := net.ParseIP(host)
	if strings.EqualFold(host, "localhost") || ip.IsLoopback() {
		return true
	}
	own, _ := net.InterfaceAddrs() // without the list, no further address counts
	return slices.ContainsFunc(own, func(address net.Addr) bool {
		network, is := address.(*net.IPNet)
		return is && network.IP.Equal(ip)
	})
}

// withLogin sends a request, and repeats it with the credentials if it is refused without them. A refused
// request has changed nothing. A final 401 or 403 becomes a *RefusedError that says what to do.
func (a *Client) withLogin(send func(authorization string) (reply, error)) (got reply, err error) {
	loggedIn := a.login != nil && a.login.needed.Load()
	if !loggedIn {
		got, err = send("")
		loggedIn = err == nil && isDenial(got.code) && a.login != nil && !a.login.insecure
	}
	if loggedIn {
		a.login.needed.Store(true)
		var authorization string
		if authorization, err = a.login.authorization(); err != nil {
			return got, credentialsError{err}
		}
		got, err = send(authorization)
	}
	if err == nil && isDenial(got.code) {
		text := fmt.Sprintf("%s refuses: %s%s", a.name(), refusal(got.code, got.body), a.advice(got))
		err = &RefusedError{Code: got.code, text: text}
	}
	return got, err
}

// advice says what to do about a 401 or 403.
func (a *Client) advice(got reply) string {
	takesLogins := got.header.Get("WWW-Authenticate") != ""
	lacksACL := strings.Contains(string(got.body), "lacks the permission")
	notSent := " was not sent, because " + a.base + " is plain HTTP and no IP address of this machine: " +
		"set admin.tls.cert on the node, or run the command there"
	switch {
	case a.keyOmitted:
		return "; the API key" + notSent
	case takesLogins && a.login == nil:
		return "; log in with --user NAME, or with --mechanism OAUTHBEARER and a token as the password"
	case takesLogins && a.login.insecure:
		return "; the password" + notSent
	case !takesLogins && got.code == http.StatusUnauthorized:
		return "; give the node's configuration with -c FILE, or set CHRONIK_ADMIN_API_KEY"
	case lacksACL && a.login == nil && a.tls != nil:
		return "; that principal is the client certificate's: log in with --user NAME, or give another --cert"
	case lacksACL:
		return "; an administrator can allow it: see chronik-server acl --help"
	}
	return ""
}

// credentialsError says that the password could not be read.
type credentialsError struct{ error }

func (c credentialsError) Unwrap() error { return c.error }

func isDenial(code int) bool { return code == http.StatusUnauthorized || code == http.StatusForbidden }

// IsDenied reports whether a call has failed for lack of credentials or permissions. Repeating it is useless.
func IsDenied(err error) bool {
	refused, is := errors.AsType[*RefusedError](err)
	return is && isDenial(refused.Code) || errors.As(err, new(credentialsError))
}
