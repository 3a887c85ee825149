package sim

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// account is the state of a SCRAM user, as acknowledged to the userAdmin.
type account struct {
	name       string
	password   string   // "": nobody gets in by that name
	iterations int32    // of the password, and of no other one of the user
	limit      float64  // producer_byte_rate; 0: none
	former     []string // passwords that were right, or may have been

	open     bool      // a change is under way
	doubtful bool      // a change had no good answer: nobody knows whether it was made, and the user is left alone
	since    time.Time // when the last change was acknowledged
	by       processID // by whom
	version  uint64    // of an image that has it; 0: none was seen yet
}

// sure reports whether it is known what the nodes should have.
func (a *account) sure() bool { return !a.open && !a.doubtful }

// knownTo reports whether a node must know the account as it is now. A node does that has said so, or has a
// newer image, or was started later: it lets nobody in before it has all that was committed before. Others
// may be behind.
func (a *account) knownTo(l *process) bool {
	return a.sure() && (l.name() == a.by || a.version != 0 && l.version >= a.version || l.began.After(a.since))
}

// verdict is the expected outcome of an authentication.
type verdict int

const (
	either verdict = iota // nobody can say
	letIn
	turnedAway
)

// expected returns what a node has to do with a client that comes now.
func (a *account) expected(l *process, password string) verdict {
	switch {
	case password == "" || password != a.password && !slices.Contains(a.former, password):
		return turnedAway // it was never right
	case !a.knownTo(l):
		return either
	case password == a.password:
		return letIn
	}
	return turnedAway
}

// checkLogin compares the outcome of an authentication with the expected one.
func (l *line) checkLogin(one *account, password string, wanted verdict, in bool) {
	l.world.log("%s comes as %s with %q, and is let in: %t", l.name, one.name, password, in)
	if in {
		l.world.ledger.counts.logins++
	} else {
		l.world.ledger.counts.refused++
	}
	if wanted == letIn && !in || wanted == turnedAway && in {
		l.world.violate("%s comes as %s with %q, and is let in: %t (the password is %q)", l.name, one.name, password, in,
			one.password)
	}
}

// in reports whether an image has the account as it is now.
func (a *account) in(i *image.Image) bool {
	credential, has := i.Users().Find(a.name, users.SHA256)
	limit, _ := i.Quotas().Of(quotas.Entity{User: quotas.Named(a.name)}).Of(quotas.ProducerByteRate)
	return has == (a.password != "") && (!has || credential.Iterations == a.iterations) && limit == a.limit
}

// lookUp notes which accounts an image has as they are now.
func (w *world) lookUp(i *image.Image) {
	for _, one := range w.accounts {
		if one.version == 0 && one.sure() && one.in(i) {
			one.version = i.Version()
		}
	}
}

// anyAccount returns one of the accounts that somebody can use, nil if there is none.
func (w *world) anyAccount() *account {
	usable := slices.DeleteFunc(slices.Clone(w.accounts), func(a *account) bool { return !a.sure() || a.password == "" })
	if len(usable) == 0 {
		return nil
	}
	return usable[w.scheduler.random.IntN(len(usable))]
}
