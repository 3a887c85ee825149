package hostile

import (
	"context"
	"maps"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// assault is a set of attacks on one listener that are under way.
type assault struct {
	dialer  clients.Dialer
	address string
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	started uint64 // how many attackers there have been; each seeds its random bytes with its number

	mu      sync.Mutex
	actions map[string]int // by the name of the attack
}

func newAssault(dialer clients.Dialer, address string) *assault {
	ctx, cancel := context.WithCancel(context.Background())
	return &assault{dialer: dialer, address: address, ctx: ctx, cancel: cancel, actions: map[string]int{}}
}

// add starts so many more attackers of each kind, and returns when their connections are open. For a kind that
// guesses passwords, the count is that of attempts a second.
func (a *assault) add(kinds map[string]int) {
	var opening sync.WaitGroup
	for name, count := range kinds {
		if attacks[name].guesses {
			a.running.Go(func() { a.guessAtRate(name, count) })
			continue
		}
		for range count {
			a.started++
			random := rand.New(rand.NewPCG(a.started, 1))
			opening.Add(1)
			a.running.Go(func() { a.hold(name, random, sync.OnceFunc(opening.Done)) })
		}
	}
	opening.Wait()
}

// end closes all connections and returns when the attackers have ended.
func (a *assault) end() {
	a.cancel()
	a.running.Wait()
}

// done returns how many actions the attackers of each kind have done so far.
func (a *assault) done() map[string]int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.actions)
}

// hold keeps one connection open. When the broker closes it, another takes its place at once.
func (a *assault) hold(name string, random *rand.Rand, opened func()) {
	defer opened()
	for a.ctx.Err() == nil {
		if err := a.attempt(name, random, opened); err != nil {
			time.Sleep(10 * time.Millisecond) // The listener's backlog may have been full.
		}
	}
}

// guessAtRate begins so many logins a second, each on a connection of its own, and does not wait for answers.
func (a *assault) guessAtRate(name string, rate int) {
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for begun, sent := time.Now(), 0; ; {
		for due := int(time.Since(begun).Seconds() * float64(rate)); sent < due; sent++ {
			random := rand.New(rand.NewPCG(uint64(sent), 2))
			a.running.Go(func() { _ = a.attempt(name, random, func() {}) }) // A failed attempt counts no deed.
		}
		select {
		case <-tick.C:
		case <-a.ctx.Done():
			return
		}
	}
}

// attempt runs an attack on one connection, until the broker or the end of the assault closes it.
func (a *assault) attempt(name string, random *rand.Rand, opened func()) error {
	s, err := a.dialer.Dial(a.ctx, a.address)
	if err != nil {
		return err
	}
	plain := s.Conn // An attack over TLS replaces s.Conn.
	defer plain.Close()
	stop := context.AfterFunc(a.ctx, func() { _ = plain.Close() }) // This ends whatever the attack waits for.
	defer stop()
	one := &attacker{Socket: s, assault: a, random: random, name: name, kind: attacks[name]}
	if one.kind.begin != nil {
		if err := one.kind.begin(one); err != nil {
			return err
		}
	}
	opened()
	one.kind.act(one)
	return nil
}

// attacker is one connection.
type attacker struct {
	*clients.Socket
	assault *assault
	random  *rand.Rand
	name    string
	kind    attack
}

func (a *attacker) countAction() {
	a.assault.mu.Lock()
	defer a.assault.mu.Unlock()
	a.assault.actions[a.name]++
}
