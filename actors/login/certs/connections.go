package certs

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"runtime"
	"sync"
	"weak"
)

// connections are those with a verified certificate, of a listener that has a revocation list.
//
// Only its own tls.Config refers to a connection strongly, so an entry goes when its tls.Conn is collected.
// Wrapping each socket to notice its end would hide the descriptor that the listeners write to.
type connections struct {
	mu     sync.Mutex
	chains map[weak.Pointer[connection]][][]*x509.Certificate
}

type connection struct{ socket net.Conn }

// guard returns a configuration for one socket that refuses revoked certificates. Package tls calls
// VerifyConnection for resumed sessions too.
func (k *Reloader) guard(shared *tls.Config, socket net.Conn) *tls.Config {
	config, own := shared.Clone(), &connection{socket}
	runtime.AddCleanup(own, k.open.remove, weak.Make(own))
	config.VerifyConnection = func(state tls.ConnectionState) error {
		// In the other order, a list that is loaded between the two steps would miss this connection.
		k.open.add(weak.Make(own), state.VerifiedChains)
		return k.revoked.Load().check(state.VerifiedChains...)
	}
	return config
}

func (c *connections) add(one weak.Pointer[connection], chains [][]*x509.Certificate) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.chains[one] = chains
}

func (c *connections) remove(one weak.Pointer[connection]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.chains, one)
}

// takeRevoked removes and returns the sockets of revoked certificates, each with the reason.
func (c *connections) takeRevoked(lists *revocations) map[*connection]error {
	c.mu.Lock()
	defer c.mu.Unlock()
	revoked := map[*connection]error{}
	for pointer, chains := range c.chains {
		if one, err := pointer.Value(), lists.check(chains...); err != nil && one != nil {
			revoked[one] = err
			delete(c.chains, pointer)
		}
	}
	return revoked
}

// disconnectRevoked closes the connections that the newest lists concern, once Options.Disconnect allows it.
func (k *Reloader) disconnectRevoked() {
	lists := k.revoked.Load()
	if lists == k.enforced || k.options.Disconnect != nil && !k.options.Disconnect() {
		return
	}
	k.enforced = lists
	for one, reason := range k.open.takeRevoked(lists) {
		if one.socket.Close() == nil { // Otherwise it has ended already.
			k.log.Info().Stringer("remote", one.socket.RemoteAddr()).Err(reason).Msg("closed a connection")
		}
	}
}
