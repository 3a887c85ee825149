package sim

import (
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/protocol"
)

// userAdmin creates, alters and deletes SCRAM users and their quotas, and checks that the nodes have the
// changes.
type userAdmin struct {
	caller
	open      bool
	passwords int
}

func newUserAdmin(w *world) client { return &userAdmin{caller: caller{world: w, name: "clerk"}} }

func (c *userAdmin) begin() {
	c.createUser()
	c.proceed()
}

func (c *userAdmin) proceed() {
	c.world.scheduler.after(c.world.idle(5*time.Second), func() {
		if !c.over {
			c.work()
			c.proceed()
		}
	})
}

// work does one thing, unless there is still something to be answered.
func (c *userAdmin) work() {
	s := c.world.scheduler
	if c.open {
		return
	}
	if s.chance(0.2) {
		c.createUser()
		return
	}
	one := c.world.accounts[s.random.IntN(len(c.world.accounts))]
	switch {
	case !one.sure():
		c.createUser()
	case s.chance(0.3):
		c.look(one)
	case s.chance(0.4):
		c.limit(one)
	case one.password != "" && s.chance(0.4):
		c.setPassword(one, "")
	default:
		c.setPassword(one, c.password())
	}
}

// createUser makes a new user.
func (c *userAdmin) createUser() {
	one := &account{name: fmt.Sprintf("user-%d", len(c.world.accounts))}
	c.world.accounts = append(c.world.accounts, one)
	c.setPassword(one, c.password())
}

func (c *userAdmin) password() string {
	c.passwords++
	return fmt.Sprintf("secret-%d", c.passwords)
}

// setPassword gives a user a new password, or takes the last one away, which deletes it.
func (c *userAdmin) setPassword(one *account, password string) {
	r := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
	next := *one
	next.password = password
	if password == "" {
		r.Deletions = []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: one.name, Mechanism: int8(users.SHA256)}}
	} else {
		salt := []byte(strconv.Itoa(c.passwords))
		next.iterations = users.MinIterations + int32(c.passwords)
		r.Upsertions = []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{
			Name: one.name, Mechanism: int8(users.SHA256), Iterations: next.iterations, Salt: salt,
			SaltedPassword: salted(password, salt),
		}}
	}
	if one.password != "" {
		next.former = append(one.former[:len(one.former):len(one.former)], one.password)
	}
	if password != "" { // it may be right from now on
		one.former = append(next.former[:len(next.former):len(next.former)], password)
	}
	c.world.log("the password of %s is to be %q", one.name, password)
	c.change(one, next, r, func(body kmsg.Response) int16 {
		return body.(*kmsg.AlterUserSCRAMCredentialsResponse).Results[0].ErrorCode
	})
}

// limit sets a quota that nobody gets near to, or lifts it.
func (c *userAdmin) limit(one *account) {
	next := *one
	op := kmsg.AlterClientQuotasRequestEntryOp{Key: quotas.ProducerByteRate.String(), Remove: one.limit != 0}
	if next.limit = 0; !op.Remove {
		next.limit = float64(1e9 + c.world.scheduler.random.IntN(1e9))
		op.Value = next.limit
	}
	r := kmsg.NewPtrAlterClientQuotasRequest()
	r.Version = 1
	r.Entries = []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: quotas.User, Name: &one.name}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{op},
	}}
	c.world.log("the quota of %s is to be %.0f", one.name, next.limit)
	c.change(one, next, r, func(body kmsg.Response) int16 {
		return body.(*kmsg.AlterClientQuotasResponse).Entries[0].ErrorCode
	})
}

// change asks a node for a change. If that is acknowledged it holds for good.
func (c *userAdmin) change(one *account, next account, r kmsg.Request, code func(kmsg.Response) int16) {
	w := c.world
	to := c.anyNode()
	var by processID
	if l := w.nodes[to-1].process; l != nil {
		by = l.name()
	}
	c.open, one.open = true, true
	c.request(to, r, func(body kmsg.Response, err error) {
		c.open, one.open = false, false
		if err != nil || code(body) != 0 {
			one.doubtful = true
			return
		}
		*one = next
		one.since, one.by, one.version = w.scheduler.now, by, 0
		w.ledger.counts.changed++
		w.log("%s is changed", one.name)
		w.lookUp(w.image)
	})
}

// look asks a node for an account, which has to be as it was acknowledged if the node must know it.
func (c *userAdmin) look(one *account) {
	to := c.anyNode()
	l := c.world.nodes[to-1].process
	if l == nil || !one.knownTo(l) {
		return
	}
	c.open = true
	c.compare(to, []*account{one}, func(different string, err error) {
		c.open = false
		if err == nil && different != "" {
			c.world.violate("node %d does not have what was acknowledged: %s", to, different)
		}
	})
}

// compare asks a node for its users and their quotas, and says in what they differ from accounts.
func (c *caller) compare(to int32, accounts []*account, then func(different string, err error)) {
	r := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()
	for _, one := range accounts {
		r.Users = append(r.Users, kmsg.DescribeUserSCRAMCredentialsRequestUser{Name: one.name})
	}
	c.request(to, r, func(body kmsg.Response, err error) {
		if err != nil {
			then("", err)
			return
		}
		different, all := "", map[string]kmsg.DescribeUserSCRAMCredentialsResponseResult{}
		for _, got := range body.(*kmsg.DescribeUserSCRAMCredentialsResponse).Results {
			all[got.User] = got
		}
		for _, one := range accounts {
			different += one.differs(all[one.name])
		}
		c.compareLimits(to, accounts, different, then)
	})
}

// differs says in what a node's answer differs from the account.
func (a *account) differs(got kmsg.DescribeUserSCRAMCredentialsResponseResult) string {
	gone := protocol.Code(got.ErrorCode) == protocol.ResourceNotFound
	if gone == (a.password == "") &&
		(gone || len(got.CredentialInfos) == 1 && got.CredentialInfos[0].Iterations == a.iterations) {
		return ""
	}
	return fmt.Sprintf("%s has the password %q, and it says %+v; ", a.name, a.password, got)
}

func (c *caller) compareLimits(to int32, accounts []*account, different string, then func(string, error)) {
	r := kmsg.NewPtrDescribeClientQuotasRequest()
	r.Version = 1
	c.request(to, r, func(body kmsg.Response, err error) {
		if err != nil {
			then("", err)
			return
		}
		limits := map[string]float64{}
		for _, entry := range body.(*kmsg.DescribeClientQuotasResponse).Entries {
			limits[*entry.Entity[0].Name] = entry.Values[0].Value
		}
		for _, one := range accounts {
			if got := limits[one.name]; got != one.limit {
				different += fmt.Sprintf("%s has a quota of %.0f, and it says %.0f; ", one.name, one.limit, got)
			}
		}
		then(different, nil)
	})
}

func (c *userAdmin) done() bool { return !c.open }

func (c *userAdmin) waits() string { return "the clerk waits for an answer" }

// checkAccounts waits until all nodes have all accounts as they were acknowledged.
func (w *world) checkAccounts(c *caller) {
	var sure []*account
	for _, one := range w.accounts {
		if one.sure() {
			sure = append(sure, one)
		}
	}
	for _, n := range w.cluster {
		last, same := "no answer", false
		var look func()
		look = func() {
			c.compare(n.id, sure, func(different string, err error) {
				if err == nil {
					last, same = different, different == ""
				}
				if !same {
					c.again(look)
				}
			})
		}
		if look(); !w.await(recoveryTimeout, func() bool { return same }) {
			w.violate("node %d has lost what was acknowledged: %s", n.id, last)
			return
		}
	}
}
