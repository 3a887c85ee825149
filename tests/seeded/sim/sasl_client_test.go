package sim

import (
	"fmt"
	"time"
)

// saslClient authenticates repeatedly as different users, with right and wrong passwords, and keeps each
// accepted connection for a while. At the end every valid user must be able to authenticate.
type saslClient struct {
	line
	staying bool // it is connected
	seen    int  // accounts that were as they should in the end
}

func newSASLClient(w *world, i int) client {
	g := &saslClient{line: line{caller: caller{world: w, name: fmt.Sprintf("guest-%d", i)}, pause: time.Millisecond}}
	g.ended = func() {
		g.staying = false
		g.begin()
	}
	return g
}

func (g *saslClient) begin() {
	if g.over {
		g.again(g.logInNext)
		return
	}
	g.world.scheduler.after(g.world.idle(4*time.Second), func() {
		if !g.over {
			g.logInRandom()
		}
	})
}

// finish begins to visit all accounts, one after the other.
func (g *saslClient) finish() {
	if g.over = true; !g.staying {
		g.begin()
	}
}

// logInRandom authenticates as a random user, half of the time with the right password.
func (g *saslClient) logInRandom() {
	s := g.world.scheduler
	one := g.world.accounts[s.random.IntN(len(g.world.accounts))]
	password := one.password
	switch {
	case s.chance(0.1):
		one, password = &account{name: "nobody"}, "secret"
	case s.chance(0.2):
		password = "wrong"
	case len(one.former) > 0 && (password == "" || s.chance(0.3)):
		password = one.former[s.random.IntN(len(one.former))]
	}
	if !g.dial(g.anyNode()) {
		g.begin()
		return
	}
	g.staying = true
	g.logIn(one, password, func(in bool) {
		if in {
			g.stay()
		}
	})
}

// stay asks something some time later, and leaves with the answer.
func (g *saslClient) stay() {
	socket := g.socket
	g.world.scheduler.after(g.world.scheduler.about(5*time.Second), func() {
		if g.socket == socket {
			g.question(g.hangUp)
		}
	})
}

// logInNext authenticates as the next user that the nodes should know. For a deleted user it tries the last
// password.
func (g *saslClient) logInNext() {
	w := g.world
	for g.seen < len(w.accounts) && w.accounts[g.seen].doubtful {
		g.seen++
	}
	if g.seen == len(w.accounts) {
		return
	}
	one, to := w.accounts[g.seen], w.cluster[g.seen%len(w.cluster)]
	if one.open || !g.dial(to.id) {
		g.again(g.logInNext)
		return
	}
	password, wanted := one.password, true
	if password == "" {
		password, wanted = one.former[len(one.former)-1], false
	}
	g.logIn(one, password, func(in bool) {
		if in == wanted {
			g.seen++
		}
		g.hangUp()
	})
}

func (g *saslClient) done() bool { return g.over && g.seen == len(g.world.accounts) }

func (g *saslClient) waits() string {
	if g.seen < len(g.world.accounts) {
		return fmt.Sprintf("%s cannot come as %s", g.name, g.world.accounts[g.seen].name)
	}
	return g.name + " comes"
}
