package login

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

func TestStoredUsersTakePrecedenceOverListenerUsers(t *testing.T) {
	var listed ListenerUsers
	for _, listener := range []string{"inner", "outer"} {
		if err := listed.Add(listener, map[string]string{"ann": listener, "bob": listener}); err != nil {
			t.Fatal(err)
		}
	}
	if got := listed.Names(); !slices.Equal(got, []string{"ann", "bob"}) {
		t.Errorf("got the names %q, want ann and bob", got)
	}
	if got := listed.ListenersOf("ann"); !slices.Equal(got, []string{"inner", "outer"}) {
		t.Errorf("got the listeners %q, want inner and outer", got)
	}
	credential, err := NewCredential("stored", users.SHA256)
	if err != nil {
		t.Fatal(err)
	}
	stored := users.Set{}.With(users.Key{User: "bob", Mechanism: users.SHA256}, credential)
	if _, found := listed.Find(stored, "inner", "bob", users.SHA512); found {
		t.Error("the listener's password counts for a mechanism that the stored user lacks")
	}
	for _, test := range []struct{ listener, user, valid string }{
		{"inner", "ann", "inner"}, {"outer", "ann", "outer"}, {AnyListener, "ann", "inner"}, {"other", "ann", ""},
		{"inner", "bob", "stored"}, {AnyListener, "bob", "stored"},
	} {
		find := func(user string, m users.Mechanism) (users.Credential, bool) {
			return listed.Find(stored, test.listener, user, m)
		}
		for _, password := range []string{"inner", "outer", "stored"} {
			exchange := begin(t, New(Options{Mechanisms: Known(), Find: find}), Plain)
			_, who, err := exchange.Step(t.Context(), []byte("\x00"+test.user+"\x00"+password))
			if (who != nil) != (password == test.valid) {
				t.Errorf("%+v with %q: got %v, %v", test, password, who, err)
			}
		}
	}
}
