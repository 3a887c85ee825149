package login

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

const (
	// A node has at most maxDirectoryRequests connections to the directory for logins. At most
	// maxDirectoryLogins use them or wait for them, and during an outage only one. Further ones are Busy.
	// That is less than an HTTP listener lets one host have waiting, so stored users behind a proxy get in.
	maxDirectoryRequests = 8
	maxDirectoryLogins   = 24

	maxDirectoryNameBytes = 256
	directoryCacheTTL     = time.Minute
)

var errLoginEnded = errors.New("the login is older than ldap.login_time")

// DirectoryOptions configure a Directory. Any goroutine may call the functions.
type DirectoryOptions struct {
	Settings config.LDAP

	// LoginTime returns how long the directory's answer counts.
	LoginTime func() time.Duration

	// Closed returns why the node must not ask the directory at the moment, or "".
	Closed func() string

	// UserOwner and GroupOwner describe whom else a name means in the cluster, or return "". An entry with such
	// a name is refused, and its logins are revoked.
	UserOwner, GroupOwner func(name string) string

	Log zerolog.Logger
}

// Directory checks passwords at an LDAP directory. The listeners and the console of a node share one. It is
// safe for concurrent use.
type Directory struct {
	options DirectoryOptions
	client  atomic.Pointer[DirectoryClient]
	servers []*directoryServer

	logins   atomic.Int32
	requests chan struct{} // has an element for each open request

	// recent has the successful logins by an HMAC of name and password, for the reasons of credentialCache.
	recent *lru.Cache[[sha256.Size]byte, directoryLogin]
	key    []byte

	stop   context.CancelFunc
	probes sync.WaitGroup
}

type directoryLogin struct {
	DirectoryEntry
	asked time.Time
}

// OpenDirectory checks the settings, and probes the servers until Close. It does not wait for any of them.
func OpenDirectory(options DirectoryOptions) (*Directory, error) {
	d := &Directory{options: options, requests: make(chan struct{}, maxDirectoryRequests)}
	d.key = []byte(rand.Text())
	d.recent, _ = lru.New[[sha256.Size]byte, directoryLogin](maxCacheEntries) // The size is positive.
	if err := d.Reload(options.Settings); err != nil {
		return nil, err
	}
	var ctx context.Context
	ctx, d.stop = context.WithCancel(context.Background())
	for _, url := range options.Settings.URLs() {
		server := &directoryServer{url: url}
		d.servers = append(d.servers, server)
		d.probes.Go(func() { d.probe(ctx, server) })
	}
	return d, nil
}

// Reload reads the CA file again, and takes the service account's password from settings. After an error,
// the earlier ones stay in use. The receiver may be nil.
func (d *Directory) Reload(settings config.LDAP) error {
	if d == nil {
		return nil
	}
	client, err := NewDirectoryClient(settings)
	if err == nil {
		d.client.Store(&client)
	}
	return err
}

// Close stops the probes. The receiver may be nil.
func (d *Directory) Close() {
	if d != nil {
		d.stop()
		d.probes.Wait()
	}
}

// answersAtOnce reports whether a login can do without the key derivation that unknown users cost. Clients
// retry during an outage, and would otherwise fill the Queue that stored users need. The receiver may be nil.
func (d *Directory) answersAtOnce(user, password string) bool {
	if d == nil {
		return false
	}
	_, cached := d.cached(user, password)
	return cached || d.outage() != nil
}

// logIn checks a password that no stored credential has matched. For a name that is the cluster's own, the
// directory gets a random name and password: it never sees the real ones, and the client cannot tell from
// the delay or from an outage which names those are.
func (d *Directory) logIn(ctx context.Context, user, password string) (*Identity, Validity, error) {
	if len(user) > maxDirectoryNameBytes || !utf8.ValidString(user) {
		return nil, nil, wrongPlain("the name " + quoted(user) + " is too long for the directory, or no UTF-8")
	}
	owner := d.options.UserOwner(user)
	cause := "wrong password of " + quoted(user) + ", which is the name of " + owner
	if owner != "" {
		user, password = rand.Text(), rand.Text()
	}
	login, err := d.lookUp(ctx, user, password)
	if _, rejected := errors.AsType[Rejection](err); err != nil && !rejected {
		if owner == "" {
			cause = "the password of " + quoted(user) + " is not checked"
		}
		return nil, nil, busy(cause + "; the LDAP directory is unavailable: " + err.Error())
	}
	if owner != "" {
		return nil, nil, wrongPlain(cause)
	}
	if err != nil {
		return nil, nil, wrongPlain("the LDAP directory refuses " + quoted(user) + ": " + err.Error())
	}
	until := login.asked.Add(d.options.LoginTime())
	if err := d.checkNames(login.DirectoryEntry); err != nil {
		return nil, nil, wrongPlain(err.Error())
	}
	who := &Identity{
		Principal: principal(login.User), Groups: acl.NewGroups(login.Groups...), Until: until, Directory: true,
	}
	return who, func() (time.Time, error) {
		if !time.Now().Before(until) {
			return until, errLoginEnded
		}
		return until, d.checkNames(login.DirectoryEntry)
	}, nil
}

// checkNames returns an error if the user or a group has a name that means somebody else. The group is not
// just left out, because a DENY rule may name it.
func (d *Directory) checkNames(entry DirectoryEntry) error {
	if owner := d.options.UserOwner(entry.User); owner != "" {
		return fmt.Errorf("the LDAP user %s has the name of %s", quoted(entry.User), owner)
	}
	for _, group := range entry.Groups {
		if owner := d.options.GroupOwner(group); owner != "" {
			return fmt.Errorf("the LDAP group %s of %s has the name of %s", quoted(group), quoted(entry.User), owner)
		}
	}
	return nil
}

// lookUp returns a recent answer of the directory, or else asks for one when a request is free.
func (d *Directory) lookUp(ctx context.Context, user, password string) (directoryLogin, error) {
	if reason := d.options.Closed(); reason != "" {
		return directoryLogin{}, errors.New(reason)
	}
	if login, found := d.cached(user, password); found {
		return login, nil
	}
	defer d.logins.Add(-1)
	switch logins, outage := d.logins.Add(1), d.outage(); {
	case logins > 1 && outage != nil:
		return directoryLogin{}, outage
	case logins > maxDirectoryLogins:
		return directoryLogin{}, errors.New("too many logins wait for it")
	}
	select {
	case d.requests <- struct{}{}:
		defer func() { <-d.requests }()
	case <-time.After(d.options.Settings.Timeout):
		return directoryLogin{}, errors.New("earlier logins have taken all of ldap.timeout")
	case <-ctx.Done():
		return directoryLogin{}, ctx.Err()
	}
	login, found := d.cached(user, password) // Another client may have asked meanwhile.
	if found {
		return login, nil
	}
	login.asked = time.Now()
	err := d.askAny(ctx, func(ctx context.Context, client DirectoryClient, url string) (err error) {
		login.DirectoryEntry, err = client.LogIn(ctx, url, user, password)
		return err
	})
	if err == nil {
		d.recent.Add(d.hash(user, password), login)
	}
	return login, err
}

// cached keeps an answer for at most a quarter of the login time, so that a client which re-authenticates
// near the end of its session gets a new one.
func (d *Directory) cached(user, password string) (directoryLogin, bool) {
	login, found := d.recent.Get(d.hash(user, password))
	return login, found && time.Since(login.asked) < min(directoryCacheTTL, d.options.LoginTime()/4)
}

func (d *Directory) hash(user, password string) [sha256.Size]byte {
	mac := hmac.New(sha256.New, d.key)
	mac.Write([]byte(user + "\x00" + password)) // PLAIN allows the separator in neither.
	return [sha256.Size]byte(mac.Sum(nil))
}
