package login

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/config"
)

// fakeDirectory has the servers a and b. Each name is a user whose password is "right".
type fakeDirectory struct {
	*Directory
	auth   *Authenticator
	stored *town

	mu     sync.Mutex
	frozen string   // the URLs that do not answer
	asked  []string // URL, user and password of each login
	role   string   // a stored role
	closed string
}

func openFakeDirectory(t *testing.T) *fakeDirectory {
	f := &fakeDirectory{stored: newTown()}
	f.stored.add(t, "root", "stored")
	LDAP.Fill(func(config.LDAP) (DirectoryClient, error) { return f, nil })
	var err error
	f.Directory, err = OpenDirectory(DirectoryOptions{
		Settings:   config.LDAP{URL: "a,b", Timeout: 5 * time.Second},
		LoginTime:  func() time.Duration { return time.Hour },
		Closed:     func() string { return f.closed },
		UserOwner:  func(name string) string { return map[bool]string{true: "a user"}[f.stored.users[name] != nil] },
		GroupOwner: func(name string) string { return map[bool]string{true: "a role"}[name == f.role] },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.Close)
	f.auth = New(Options{Mechanisms: []string{Plain}, Find: f.stored.find, Directory: f.Directory})
	f.auth.options.Queue.clock = func() time.Duration { return 0 }
	synctest.Wait()
	return f
}

func (f *fakeDirectory) freeze(urls string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.frozen = urls
}

func (f *fakeDirectory) requests() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.asked)
}

func (f *fakeDirectory) Probe(ctx context.Context, url string) error {
	f.mu.Lock()
	frozen := strings.Contains(f.frozen, url)
	f.mu.Unlock()
	if frozen {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (f *fakeDirectory) LogIn(ctx context.Context, url, user, password string) (DirectoryEntry, error) {
	f.mu.Lock()
	f.asked = append(f.asked, url+" "+user+" "+password)
	f.mu.Unlock()
	if err := f.Probe(ctx, url); err != nil {
		return DirectoryEntry{}, err
	}
	if password != "right" {
		return DirectoryEntry{}, Rejection("invalid credentials")
	}
	return DirectoryEntry{User: strings.ToLower(user), Groups: []string{"ops"}}, nil
}

func (f *fakeDirectory) try(t *testing.T, user, password string) (*Identity, *Exchange) {
	exchange := begin(t, f.auth, Plain)
	_, who, _ := exchange.Step(t.Context(), []byte("\x00"+user+"\x00"+password))
	return who, exchange
}

func TestDirectoryLoginsAreCachedAndEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, end := openFakeDirectory(t), time.Now().Add(time.Hour)
		f.try(t, "Ann", "right")
		time.Sleep(directoryCacheTTL - time.Second)
		who, exchange := f.try(t, "Ann", "right")
		if who == nil || who.Principal != "User:ann" || who.Groups.String() != "ops" || !who.Until.Equal(end) ||
			who.DirectoryUntil() != end.UnixMilli() || len(f.requests()) != 1 {
			t.Fatalf("got %+v after %q, want ann until %v after one request", who, f.requests(), end)
		}
		if who, _ := f.try(t, "Ann", "wrong"); who != nil {
			t.Error("the cache takes another password")
		}
		time.Sleep(time.Second)
		if f.try(t, "Ann", "right"); len(f.requests()) != 3 {
			t.Errorf("got %q, want a new request after a minute", f.requests())
		}
		time.Sleep(time.Until(end))
		if _, revoked := exchange.Validity()(); !errors.Is(revoked, errLoginEnded) {
			t.Errorf("got %v after the login time", revoked)
		}
	})
}

func TestDirectoryTakesNoNameOfTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := openFakeDirectory(t)
		_, unknown := f.try(t, "nobody", "wrong")
		for _, login := range [][2]string{{"root", "right"}, {"ROOT", "right"}, {strings.Repeat("a", 300), "right"}} {
			if who, x := f.try(t, login[0], login[1]); who != nil || x.Refusal().Answer != unknown.Refusal().Answer {
				t.Errorf("%q: got %v, %v", login, who, x.Refusal())
			}
		}
		if who, _ := f.try(t, "ann", ""); who != nil {
			t.Error("an empty password is accepted")
		}
		if asked := f.requests(); len(asked) != 3 || strings.Contains(asked[1], "right") {
			t.Errorf("got %q, want a decoy in place of the stored user's password", asked)
		}
		_, ann := f.try(t, "ann", "right")
		f.role = "ops"
		_, revoked := ann.Validity()()
		if who, _ := f.try(t, "ann", "right"); who != nil || revoked == nil {
			t.Errorf("with a stored role of the group's name: got %v, and %v for the earlier login", who, revoked)
		}
		f.role, f.closed = "", "other settings"
		if _, x := f.try(t, "ann", "right"); x.Refusal() == nil || !x.Refusal().Busy || f.Problems() == nil {
			t.Errorf("a closed directory: got %v, %q", x.Refusal(), f.Problems())
		}
	})
}

func TestDirectoryFailsOverAndBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := openFakeDirectory(t)
		f.freeze("a")
		f.try(t, "ann", "right")
		f.try(t, "bob", "right")
		problems := f.Problems()
		f.freeze("")
		time.Sleep(probeInterval)
		f.try(t, "cleo", "wrong")
		want := []string{"a ann right", "b ann right", "b bob right", "a cleo wrong"}
		if !slices.Equal(f.requests(), want) || problems != nil {
			t.Errorf("got %q and %q, want %q and no problem", f.requests(), problems, want)
		}
	})
}

func TestFrozenDirectoryStallsOnlyItsOwnLogins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, begun := openFakeDirectory(t), time.Now()
		f.freeze("ab")
		var logins sync.WaitGroup
		for n := range maxDirectoryLogins + 2 {
			logins.Go(func() {
				if _, x := f.try(t, fmt.Sprint("user", n), "right"); x.Refusal() == nil || !x.Refusal().Busy {
					t.Errorf("got %v, want an error after which the client retries", x.Refusal())
				}
			})
		}
		synctest.Wait()
		if who, _ := f.try(t, "root", "stored"); who == nil || time.Since(begun) > 0 {
			t.Errorf("a stored user: got %v after %v", who, time.Since(begun))
		}
		if open, waiting := len(f.requests()), f.logins.Load(); open != maxDirectoryRequests || waiting != maxDirectoryLogins {
			t.Errorf("got %d requests for %d logins", open, waiting)
		}
		logins.Wait()
		if problems := fmt.Sprint(f.Problems()); !strings.Contains(problems, "b: no answer within 5s") {
			t.Errorf("got the problems %s", problems)
		}
		if _, x := f.try(t, "root", "wrong"); !x.Refusal().Busy || !strings.Contains(x.Refusal().Cause, "wrong password") {
			t.Errorf("the outage tells stored users from others: %+v", *x.Refusal())
		}
		f.freeze("")
		if time.Sleep(2 * probeInterval); f.Problems() != nil {
			t.Errorf("got %q after the outage", f.Problems())
		}
	})
}
