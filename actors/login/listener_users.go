package login

import (
	"bytes"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// AnyListener makes ListenerUsers.Find take a user from the first listener that has it.
const AnyListener = ""

// ListenerUsers holds the credentials of the users that a node's configuration lists for its listeners. The
// zero value is empty. One goroutine at a time may call Add, and any may call the other methods.
type ListenerUsers struct {
	credentials atomic.Pointer[map[listenerUser]users.Credential] // Add replaces the map.
}

type listenerUser struct {
	listener string
	key      users.Key
}

// Add derives the credentials of a listener's users from their passwords, and replaces those that they had.
// It fails for an invalid name, and then changes nothing.
func (l *ListenerUsers) Add(listener string, passwords map[string]string) error {
	all := map[listenerUser]users.Credential{}
	maps.Copy(all, l.current())
	for name, password := range passwords {
		for _, mechanism := range users.Mechanisms() {
			key := users.Key{User: name, Mechanism: mechanism}
			if err := key.Check(); err != nil {
				return err
			}
			credential, err := NewCredential(password, mechanism)
			if err != nil {
				return err
			}
			own, first := listenerUser{listener, key}, listenerUser{AnyListener, key}
			if bytes.Equal(all[first].StoredKey, all[own].StoredKey) { // Both are missing for a new user.
				all[first] = credential
			}
			all[own] = credential
		}
	}
	l.credentials.Store(&all)
	return nil
}

func (l *ListenerUsers) current() map[listenerUser]users.Credential {
	if all := l.credentials.Load(); all != nil {
		return *all
	}
	return nil
}

// Names returns the names of the users of all listeners, in order.
func (l *ListenerUsers) Names() []string {
	var names []string
	for user := range l.current() {
		names = append(names, user.key.User)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Has reports whether any listener has a user.
func (l *ListenerUsers) Has(name string) bool {
	_, found := l.current()[listenerUser{AnyListener, users.Key{User: name, Mechanism: users.SHA256}}]
	return found
}

// ListenersOf returns the names of the listeners that have a user, in order.
func (l *ListenerUsers) ListenersOf(name string) []string {
	var listeners []string
	for user := range l.current() {
		if user.key.User == name && user.listener != AnyListener {
			listeners = append(listeners, user.listener)
		}
	}
	slices.Sort(listeners)
	return slices.Compact(listeners)
}

// Find returns the credential of a user at a listener. A user who is stored with any mechanism has only the
// stored credentials, so that no node's configuration undoes the change of a password.
func (l *ListenerUsers) Find(
	stored users.Set, listener, user string, m users.Mechanism,
) (users.Credential, bool) {
	if stored.Has(user) {
		return stored.Find(user, m)
	}
	credential, found := l.current()[listenerUser{listener, users.Key{User: user, Mechanism: m}}]
	return credential, found
}
