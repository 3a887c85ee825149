package admin

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/lazy"
)

// WhyNotLocal returns "" if a request comes directly from a program on this machine, as far as HTTP can tell.
// Otherwise it returns the reason as a clause. A foreign Host is a sign of a proxy or of DNS rebinding.
func WhyNotLocal(r *http.Request) string {
	if !isLoopback(hostOf(r.RemoteAddr)) {
		return "the request does not come from a loopback address"
	}
	if sign := signOfProxy(r); sign != "" {
		return sign
	}
	if !isOwnHost(r.Context(), r.Host) {
		return fmt.Sprintf("the request is addressed to %.100q instead of localhost", r.Host)
	}
	origin, err := url.Parse(r.Header.Get("Origin"))
	if err != nil || origin.Host != "" && !isOwnHost(r.Context(), origin.Host) {
		return "the request comes from a page that is not on localhost"
	}
	return ""
}

var foreignHost = &refusal{
	status: http.StatusForbidden,
	answer: "this listener is on loopback, and the request is addressed to another host; for a proxy, add " +
		"that name to admin.hosts",
}

// isForeign reports whether a listener on loopback gets a request for a name that is not this machine's. Any
// site can make its name resolve to 127.0.0.1 (DNS rebinding), and read what needs no credentials. It cannot
// do that with an IP address, or past a certificate.
func (a *Access) isForeign(r *http.Request) bool {
	bound, _ := r.Context().Value(bindHostKey{}).(string)
	if r.TLS != nil || callerOf(r).source != fromListener || !isLoopback(bound) && bound != "localhost" {
		return false
	}
	host := (&url.URL{Host: strings.ToLower(r.Host)}).Hostname()
	_, notIP := netip.ParseAddr(host)
	return notIP != nil && host != "" && !isOwnHost(r.Context(), r.Host) && !slices.Contains(a.ProxyHosts, host)
}

// ClientAddress returns the HOST:PORT of a request for ACLs and the audit log. It is the address of the
// connection, because any client can write a header. A loopback address gets acl.ForwardedPrefix unless the
// request is local.
func ClientAddress(r *http.Request) string {
	host, port, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil || !isLoopback(host) || WhyNotLocal(r) == "" {
		return r.RemoteAddr
	}
	return net.JoinHostPort(acl.ForwardedPrefix+host, port)
}

// proxyHeader matches the names of headers that proxies, tunnels and service meshes add.
var proxyHeader = lazy.Regexp(`(?i)forwarded|(real|client|connecting|originating|remote)[-_]?(ip|addr)|` +
	`^(via|cdn-loop|cf-ray|x-host|x-scheme|x-varnish)$|^(x-original-|x-envoy-|x-proxy|proxy-|l5d-|tailscale-)`)

// signOfProxy returns what shows that a proxy has forwarded a request, or "" if nothing does.
func signOfProxy(r *http.Request) string {
	for name := range r.Header {
		switch name {
		case "Accept", "Accept-Encoding", "Authorization", "Connection", "Content-Type", "User-Agent":
			continue // Matching these usual names would take a fifth of the time of a small request.
		}
		if proxyHeader().MatchString(name) {
			return fmt.Sprintf("the request was forwarded by a proxy (header %.100s)", name)
		}
	}
	if !r.ProtoAtLeast(1, 1) {
		return "the request uses HTTP/1.0, as a proxy does"
	}
	return ""
}

func isLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return err == nil && address.Unmap().IsLoopback()
}

// bindHostKey is the key of Options.BindHost in the context of a request.
type bindHostKey struct{}

// isOwnHost reports whether HOST[:PORT] is how a program on this machine addresses the listener. Localhost
// counts with any port, for SSH tunnels. The machine's name counts only with the listener's port, because a
// proxy on this machine is reached under the same name.
func isOwnHost(ctx context.Context, address string) bool {
	at := url.URL{Host: strings.ToLower(address)}
	host := at.Hostname()
	if ip, err := netip.ParseAddr(host); err == nil {
		return isLoopback(host) || ip.IsUnspecified()
	}
	if host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return true
	}
	listener, known := ctx.Value(http.LocalAddrContextKey).(net.Addr)
	if !known || !strings.HasSuffix(listener.String(), ":"+at.Port()) {
		return false
	}
	bound, _ := ctx.Value(bindHostKey{}).(string)
	own, _ := os.Hostname() // without a name, only the bound host counts
	short, _, _ := strings.Cut(own, ".")
	return strings.EqualFold(host, bound) || strings.EqualFold(host, own) || strings.EqualFold(host, short)
}
