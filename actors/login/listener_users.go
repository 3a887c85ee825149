package login

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// AnyListener makes ListenerUsers.Find take a user from the first listener that has it.
const AnyListener = ""

// ListenerUsers holds the credentials of the users that a node's configuration lists for its listeners. The
// zero value is empty. After the last Add, any goroutine may call Find.
type ListenerUsers struct {
	credentials map[listenerUser]users.Credential
}

type listenerUser struct {
	listener string
	key      users.Key
}

// Add derives the credentials of a listener's users from their passwords. It fails for an invalid name.
func (l *ListenerUsers) Add(listener string, passwords map[string]string) error {
	if l.credentials == nil {
		l.credentials = map[listenerUser]users.Credential{}
	}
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
			l.credentials[listenerUser{listener, key}] = credential
			if _, taken := l.credentials[listenerUser{AnyListener, key}]; !taken {
				l.credentials[listenerUser{AnyListener, key}] = credential
			}
		}
	}
	return nil
}

// Names returns the names of the users of all listeners, in order.
func (l *ListenerUsers) Names() []string {
	var names []string
	for user := range l.credentials {
		names = append(names, user.key.User)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Has reports whether any listener has a user.
func (l *ListenerUsers) Has(name string) bool {
	_, found := l.credentials[listenerUser{AnyListener, users.Key{User: name, Mechanism: users.SHA256}}]
	return found
}

// ListenersOf returns the names of the listeners that have a user, in order.
func (l *ListenerUsers) ListenersOf(name string) []string {
	var listeners []string
	for user := range l.credentials {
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
	credential, found := l.credentials[listenerUser{listener, users.Key{User: user, Mechanism: m}}]
	return credential, found
}
