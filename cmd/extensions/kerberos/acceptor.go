package kerberos

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/login/namerule"
	"github.com/chronik-go/chronik/internal/kerberosclient"
)

func init() {
	login.KerberosSlot.Fill(open)
	kerberosclient.Slot.Fill(newInitiator)
}

// The keytab is read every idlePollInterval, and at a login unless the last read is more recent than
// minPollInterval.
const (
	idlePollInterval = 10 * time.Second
	minPollInterval  = time.Second
)

// acceptor implements login.Kerberos.
type acceptor struct {
	settings config.Kerberos
	rules    namerule.KerberosRules
	taken    func(user string) error
	log      zerolog.Logger
	replays  *replayCache
	stop     context.CancelFunc
	current  atomic.Pointer[serviceKeys]

	polling sync.Mutex // Only Reload waits for it, so a hanging file system delays one client at most.
	polled  time.Time
}

// serviceKeys is the usable content of the keytab.
type serviceKeys struct {
	keytab  *keytab.Keytab
	realm   string // of the rule DEFAULT
	refused error  // why the present file is not in use
}

func open(settings config.Kerberos, taken func(string) error, log zerolog.Logger) (login.Kerberos, error) {
	rules, err := namerule.ParseKerberos(settings.PrincipalRules)
	if err != nil {
		return nil, fmt.Errorf("kerberos.principal_rules: %w", err)
	}
	keys, err := readServiceKeys(&settings)
	if err != nil {
		return nil, fmt.Errorf("kerberos.keytab: %w", err)
	}
	ctx, stop := context.WithCancel(context.Background())
	a := &acceptor{
		settings: settings, rules: rules, taken: taken, log: log, stop: stop,
		replays: newReplayCache(settings.ClockSkew, time.Now()),
	}
	a.current.Store(keys)
	go func() {
		for ticks := time.Tick(idlePollInterval); ; a.poll() {
			select {
			case <-ticks:
			case <-ctx.Done():
				return
			}
		}
	}()
	return a, nil
}

// readServiceKeys keeps only the keys of this node. With those of another node, it would accept a login that
// was recorded on its way there.
func readServiceKeys(settings *config.Kerberos) (*serviceKeys, error) {
	path, hosts := settings.Keytab, settings.HostList()
	keys, principals, err := readKeytab(path, func(name []string, _ string) bool {
		return len(name) == 2 && name[0] == settings.ServiceName &&
			(len(hosts) == 0 || slices.Contains(hosts, name[1]))
	})
	if err != nil {
		return nil, err
	}
	var keyHosts, realms []string
	for _, entry := range keys.Entries {
		keyHosts, realms = append(keyHosts, entry.Principal.Components[1]), append(realms, entry.Principal.Realm)
	}
	for _, host := range hosts {
		if !slices.Contains(keyHosts, host) {
			return nil, fmt.Errorf("%s has no AES key of %s/%s", path, settings.ServiceName, host)
		}
	}
	switch all := strings.Join(principals, ", "); {
	case len(principals) == 0:
		return nil, fmt.Errorf("%s has no AES key of %s/HOST; see kerberos.service_name", path,
			settings.ServiceName)
	case len(hosts) == 0 && len(slices.Compact(keyHosts)) > 1:
		return nil, fmt.Errorf("%s has the keys of %s; name the hosts of this node in kerberos.hosts", path, all)
	case settings.Realm == "" && len(slices.Compact(realms)) > 1:
		return nil, fmt.Errorf("%s has the keys of %s; name the realm of the users in kerberos.realm", path, all)
	}
	return &serviceKeys{keytab: keys, realm: cmp.Or(settings.Realm, realms[0])}, nil
}

// Begin implements login.Kerberos.
func (a *acceptor) Begin() login.KerberosExchange {
	a.poll()
	x := &exchange{acceptor: a}
	x.next = x.accept
	return x
}

// Reload implements login.Kerberos.
func (a *acceptor) Reload() error {
	a.polling.Lock()
	defer a.polling.Unlock()
	a.refresh()
	return a.Refused()
}

// Refused implements login.Kerberos.
func (a *acceptor) Refused() error { return a.current.Load().refused }

// Close implements login.Kerberos.
func (a *acceptor) Close() { a.stop() }

func (a *acceptor) poll() {
	if a.polling.TryLock() {
		defer a.polling.Unlock()
		if time.Since(a.polled) >= minPollInterval {
			a.refresh()
		}
	}
}

// refresh switches to the keys in the file, or records why it cannot. The caller holds a.polling.
func (a *acceptor) refresh() {
	a.polled = time.Now()
	before := a.current.Load()
	next, err := readServiceKeys(&a.settings)
	if err != nil {
		next = &serviceKeys{before.keytab, before.realm, fmt.Errorf("kerberos.keytab: %w", err)}
	}
	a.current.Store(next)
	switch {
	case reflect.DeepEqual(before, next):
	case err != nil:
		a.log.Warn().Err(err).Msg("the changed keytab cannot be used; the earlier keys stay in use")
	default:
		a.log.Info().Int("keys", len(next.keytab.Entries)).Msg("new logins use the changed keytab")
	}
}
