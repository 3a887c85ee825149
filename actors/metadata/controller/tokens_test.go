package controller_test

import (
	"strconv"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/protocol"
)

// aToken returns a token of alice that bob may renew, made at 10 with an end at 20, which may become 40.
func aToken(id string) users.Token {
	t := users.Token{ID: id, Owner: "User:alice", Requester: "User:alice", Renewers: []string{"User:bob"}, Issued: 10,
		Expires: 20, Last: 40, Digest: users.DigestOf([]byte(id)), Credentials: map[users.Mechanism]users.Credential{}}
	for _, m := range users.Mechanisms() {
		t.Credentials[m] = users.FromSalted(m, []byte("salted"), []byte("salt"), users.MinIterations)
	}
	return t
}

func TestTokensEnd(t *testing.T) {
	w := newWorld(t, 1, nil)
	for _, id := range []string{"a", "b", "c"} {
		w.do(controller.CreateToken{Token: aToken(id)})
	}
	limit := func(id, by string, now, until int64, remove bool) controller.LimitToken {
		return controller.LimitToken{Digest: users.DigestOf([]byte(id)), By: by, Now: now, Until: until, Remove: remove}
	}
	for what, one := range map[string]struct {
		r    any
		want protocol.Code
	}{
		"unknown":    {limit("x", "User:alice", 15, 30, false), protocol.DelegationTokenNotFound},
		"of another": {limit("a", "User:eve", 15, 30, false), protocol.DelegationTokenOwnerMismatch},
		"expired":    {limit("a", "User:alice", 21, 30, false), protocol.DelegationTokenExpired},
		"twice":      {controller.CreateToken{Token: aToken("a")}, protocol.InvalidRequest},
		"empty":      {controller.CreateToken{}, protocol.InvalidRequest},
	} {
		if _, err := w.planner.Plan(w.tail, one.r); protocol.CodeOf(err) != one.want {
			t.Errorf("%s: got %v, want %s", what, err, one.want)
		}
	}
	w.do(limit("a", "User:bob", 15, 100, false))
	w.do(limit("b", "User:alice", 30, 0, true))
	if renewed, _ := w.tail.Tokens().Find("a"); renewed.Expires != 40 {
		t.Errorf("a ends at %d, want 40", renewed.Expires)
	}
	w.do(controller.SweepTokens{Now: 30})
	if _, has := w.tail.Tokens().Find("a"); !has || w.tail.Tokens().Len() != 1 {
		t.Errorf("%d tokens are left, want a", w.tail.Tokens().Len())
	}
	if plan, err := w.planner.Plan(w.tail, controller.SweepTokens{Now: 30}); err != nil || plan.Command != nil {
		t.Errorf("nothing to sweep: got %v, %v", plan.Command, err)
	}
}

// TestOneUserLeavesRoomForTheTokensOfOthers however many tokens he makes.
func TestOneUserLeavesRoomForTheTokensOfOthers(t *testing.T) {
	w := newWorld(t, 1, nil)
	for n := range controller.MaxTokens / 2 {
		w.do(controller.CreateToken{Token: aToken(strconv.Itoa(n))})
	}
	more := aToken("more")
	more.Owner = "User:carol" // he may have been allowed to make them for others
	if _, err := w.planner.Plan(w.tail, controller.CreateToken{Token: more}); protocol.CodeOf(err) !=
		protocol.PolicyViolation {
		t.Errorf("one more: got %v", err)
	}
	more.Requester = "User:carol"
	w.do(controller.CreateToken{Token: more})
}
