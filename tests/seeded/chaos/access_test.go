package chaos

import (
	"context"
	"crypto/pbkdf2"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// The user that each cluster begins with.
const (
	firstUser     = "first"
	firstPassword = "change-me"
)

// closedAddress is where those connect who log in.
func closedAddress(kafka string) string {
	host, _, _ := net.SplitHostPort(kafka)
	return host + ":9094"
}

// guard gives a node a second listener, for those who log in, and has it write down who does what.
func guard(c *config.Config) {
	c.Listeners = []config.Listener{{
		Name: "closed", Bind: closedAddress(c.Bind.Kafka), SASL: []string{login.ScramSHA256, login.Plain},
	}}
	c.Access.FirstUser = firstUser + ":" + firstPassword
	c.Audit.Topic = true
}

// member returns a client that logs in with PLAIN, which costs a key derivation only the first time at a node. With
// SCRAM each of the many connections of the load would cost one.
func (w *world) member(options ...kgo.Opt) *kgo.Client {
	return w.clientOf(plain.Auth{User: firstUser, Pass: firstPassword}.AsMechanism(), options...)
}

// clientOf returns a client of the listeners that require a login.
func (w *world) clientOf(mechanism sasl.Mechanism, options ...kgo.Opt) *kgo.Client {
	var seeds []string
	for _, n := range w.nodes {
		seeds = append(seeds, closedAddress(n.Config.Bind.Kafka))
	}
	return w.client(append([]kgo.Opt{kgo.SeedBrokers(seeds...), kgo.SASL(mechanism)}, options...)...)
}

// client returns one of the clients of the load: every other one logs in.
func (l *load) client(number int, options ...kgo.Opt) *kgo.Client {
	if number%2 == 0 {
		return l.world.client(options...)
	}
	return l.world.member(options...)
}

// admit makes users, limits them and deletes them. Whatever crashes meanwhile, they get in with their password and
// with no other one, and not at all when they are deleted.
func (l *load) admit() {
	client := l.world.client(kgo.RequestRetries(0)) // or a change could be made once more, after the next one
	defer client.Close()
	for i := 0; l.running(userPace); i++ {
		user, password := fmt.Sprintf("user-%d", i), fmt.Sprintf("secret-%d", i)
		if l.setPassword(client, user, password) != nil {
			continue // nobody knows whether it was made
		}
		begun := time.Now()
		l.wantLogin(user, password, true)
		l.took("login of a new user", begun)
		if l.tryLogin(user, "wrong") == nil {
			l.ledger.violation("%s gets in with a wrong password", user)
		}
		_ = l.limit(client, user, false) // it may fail, as all that is asked once
		_ = l.limit(client, user, true)
		if l.setPassword(client, user, "") == nil {
			l.wantLogin(user, password, false)
		}
	}
}

// wantLogin waits until a user gets in, or until it does not any more: a node may hear of a change late.
func (l *load) wantLogin(user, password string, in bool) {
	for begun := time.Now(); l.ctx.Err() == nil; l.running(recordPace) {
		err := l.tryLogin(user, password)
		if in && err == nil || !in && errors.Is(err, kerr.SaslAuthenticationFailed) {
			return
		}
		if time.Since(begun) > requestDeadline {
			l.ledger.violation("%s comes with its last password for %v, and gets %v; it should get in: %t", user,
				requestDeadline, err, in)
			return
		}
	}
}

// tryLogin returns nil if a user gets in, with SCRAM or with PLAIN.
func (l *load) tryLogin(user, password string) error {
	mechanisms := []sasl.Mechanism{
		scram.Auth{User: user, Pass: password}.AsSha256Mechanism(), plain.Auth{User: user, Pass: password}.AsMechanism(),
	}
	client := l.world.clientOf(mechanisms[rand.IntN(len(mechanisms))])
	defer client.Close()
	ctx, cancel := context.WithTimeout(l.ctx, requestDeadline)
	defer cancel()
	seeds := client.SeedBrokers()
	_, err := seeds[rand.IntN(len(seeds))].Request(ctx, kmsg.NewPtrListGroupsRequest())
	return err
}

// setPassword gives a user a password, or none any more.
func (l *load) setPassword(client *kgo.Client, user, password string) error {
	request := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
	if password == "" {
		one := kmsg.NewAlterUserSCRAMCredentialsRequestDeletion()
		one.Name, one.Mechanism = user, int8(users.SHA256)
		request.Deletions = append(request.Deletions, one)
	} else {
		one := kmsg.NewAlterUserSCRAMCredentialsRequestUpsertion()
		one.Name, one.Mechanism, one.Iterations = user, int8(users.SHA256), users.MinIterations
		one.Salt = []byte(user)
		var err error
		if one.SaltedPassword, err = pbkdf2.Key(sha256.New, password, one.Salt, users.MinIterations, sha256.Size); err != nil {
			return err
		}
		request.Upsertions = append(request.Upsertions, one)
	}
	ctx, cancel := context.WithTimeout(l.ctx, requestDeadline)
	defer cancel()
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Results[0].ErrorCode)
}

// limit sets a quota that nobody gets near to, or lifts it.
func (l *load) limit(client *kgo.Client, user string, lift bool) error {
	request := kmsg.NewPtrAlterClientQuotasRequest()
	request.Entries = []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: quotas.User, Name: &user}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: quotas.ProducerByteRate.String(), Value: 1e9, Remove: lift}},
	}}
	ctx, cancel := context.WithTimeout(l.ctx, requestDeadline)
	defer cancel()
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Entries[0].ErrorCode)
}
