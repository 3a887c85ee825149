package login

import (
	"bytes"
	"context"
	"fmt"
	"hash"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

func TestPlainChecksThePasswordsOfScram(t *testing.T) {
	here := newTown()
	here.add(t, "ann", "secret", users.SHA256)
	here.add(t, "bob", "wörd", users.SHA512)
	for user, password := range map[string]string{"ann": "secret", "bob": "wörd"} {
		who, err := talk(t, here.authenticator(), plain.Auth{User: user, Pass: password, Zid: user}.AsMechanism())
		if err != nil || *who != (Identity{Principal: "User:" + user}) {
			t.Errorf("%s: got %+v, %v", user, who, err)
		}
	}
	answers := map[string]bool{}
	for _, user := range []string{"ann", "bob", "nobody"} {
		who, err := talk(t, here.authenticator(), plain.Auth{User: user, Pass: "wrong-word"}.AsMechanism())
		refusal := refused(t, who, err, "wrong-word")
		answers[refusal.Answer] = true
		if refusal.User != user {
			t.Errorf("%s is reported as %q", user, refusal.User)
		}
	}
	if len(answers) != 1 {
		t.Errorf("the answers differ: %v", answers)
	}
}

// Who sends wrong passwords until the queue is busy could else tell by the time who exists: users often have only
// one of the two mechanisms.
func TestAWrongPasswordCostsTheSameForEverybody(t *testing.T) {
	here := newTown()
	here.add(t, "ann", "secret", users.SHA256)
	here.add(t, "bob", "secret", users.SHA512)
	here.add(t, "eve", "secret")
	made := map[users.Mechanism]int{}
	for mechanism, make := range hashes {
		defer func() { hashes[mechanism] = make }()
		hashes[mechanism] = func() hash.Hash { made[mechanism]++; return make() }
	}
	costs := map[string][]string{}
	for _, user := range []string{"ann", "bob", "eve", "nobody"} {
		clear(made)
		_, who, err := begin(t, here.authenticator(), Plain).Step(t.Context(), []byte("\x00"+user+"\x00wrong-word"))
		refused(t, who, err, "wrong-word")
		cost := fmt.Sprint(made)
		costs[cost] = append(costs[cost], user)
	}
	if len(costs) != 1 {
		t.Errorf("the work differs: %v", costs)
	}
}

func TestPlainRefusesBrokenMessages(t *testing.T) {
	here := newTown()
	here.add(t, "ann", "secret", users.SHA256)
	for _, message := range []string{
		"", "ann", "\x00ann", "\x00ann\x00secret\x00", "\x00\x00secret", "\x00ann\x00", "bob\x00ann\x00secret",
	} {
		_, who, err := begin(t, here.authenticator(), Plain).Step(t.Context(), []byte(message))
		refused(t, who, err, "secret")
	}
}

func TestPlainIsBusyWhenItsTurnDoesNotCome(t *testing.T) {
	here := newTown()
	here.add(t, "ann", "secret", users.SHA256)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, who, err := begin(t, here.authenticator(), Plain).Step(ctx, []byte("\x00ann\x00secret"))
	if !refused(t, who, err, "secret").Busy {
		t.Errorf("got %+v, want it busy", err)
	}
}

// TestAClientThatHasLeftCostsNothing: no key is derived for it when its turn comes, and nothing is found wrong.
func TestAClientThatHasLeftCostsNothing(t *testing.T) {
	here := newTown()
	here.add(t, "ann", "secret", users.SHA256)
	made := 0
	for mechanism, make := range hashes {
		defer func() { hashes[mechanism] = make }()
		hashes[mechanism] = func() hash.Hash { made++; return make() }
	}
	authenticator := here.authenticator()
	for left, want := range map[bool]bool{true: true, false: false} {
		exchange := begin(t, authenticator, Plain)
		exchange.Left = func() bool { return left }
		made = 0
		_, who, err := exchange.Step(t.Context(), []byte("\x00ann\x00wrong-word"))
		if refusal := refused(t, who, err, "wrong-word"); refusal.Busy != want {
			t.Errorf("left %v: busy is %v", left, refusal.Busy)
		}
		if derived := made > 4; derived == left { // a made-up credential takes some, too
			t.Errorf("left %v: %d hashes were made", left, made)
		}
	}
}

func TestAMechanismThatIsNotOffered(t *testing.T) {
	authenticator := New(Options{Mechanisms: []string{ScramSHA512, "GSSAPI"}, Find: newTown().find})
	if got := authenticator.Mechanisms(); len(got) != 1 || got[0] != ScramSHA512 {
		t.Errorf("offers %v", got)
	}
	for _, mechanism := range []string{Plain, "GSSAPI", ""} {
		_, err := authenticator.Begin(mechanism)
		refused(t, nil, err)
	}
}

// TestKeysAreThoseOfTheLibrary compares the stepwise derivation with the one that makes what users have.
func TestKeysAreThoseOfTheLibrary(t *testing.T) {
	for m := range hashes {
		for _, password := range []string{"", "secret", strings.Repeat("long", 100), "pässwörd"} {
			known, err := NewCredential(password, m)
			if err != nil {
				t.Fatal(err)
			}
			rests := 0
			if got := storedKey(password, known.Salt, known.Iterations, m, func() { rests++ }); !bytes.Equal(got, known.StoredKey) {
				t.Errorf("%v, %q: got another key", m, password)
			}
			if rests < 100 {
				t.Errorf("%d rests", rests)
			}
		}
	}
}

func BenchmarkWrongPassword(b *testing.B) {
	for b.Loop() {
		storedKey("wrong", []byte("salt"), Iterations, users.SHA256, func() {})
		storedKey("wrong", []byte("salt"), Iterations, users.SHA512, func() {})
	}
}
