package link

import (
	"context"
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

var inverseMethod = Method[float64, float64]{
	Service: 99, Timeout: time.Second,
	Request: JSON[float64]('i'), Response: JSON[float64](),
}

var inverseService = kit.AddressFor("service", func(message any) {
	inverseMethod.Serve(message.(Incoming), func(x float64) (float64, error) {
		if x < 0 {
			return 0, errors.New("negative")
		}
		return 1 / x, nil
	})
})

func linksTo(carry func(Call)) Links {
	peer := kit.AddressFor("link", func(message any) { carry(message.(Call)) })
	return LinksFunc(func(int32) kit.Address { return peer })
}

func TestMethodReturnsTheResponseOrTheCause(t *testing.T) {
	links := linksTo(func(call Call) {
		session := kit.AddressFor("session", func(message any) { call.ReplyTo.Tell(Returned(message.(Answer))) })
		inverseService.Tell(Incoming{Body: call.Body, ReplyTo: session})
	})
	if got, err := inverseMethod.Call(t.Context(), links, 2, 4); got != 0.25 || err != nil {
		t.Errorf("got %v and %v, want 0.25", got, err)
	}
	// The handler fails, the response cannot be encoded, and the request cannot be encoded.
	for request, want := range map[float64]string{-1: "negative", 0: "+Inf", math.Inf(-1): "-Inf"} {
		_, err := inverseMethod.Call(t.Context(), links, 2, request)
		if err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, ErrTooOld) {
			t.Errorf("request %v: got %v, want an error with %q", request, err, want)
		}
	}
	lacking := linksTo(func(call Call) { call.ReplyTo.Tell(Returned{Err: RemoteError{Text: UnknownService + " 99"}}) })
	if _, err := inverseMethod.Call(t.Context(), lacking, 2, 4); !errors.Is(err, ErrTooOld) || err.Error() != "unknown service 99" {
		t.Errorf("got %v, want ErrTooOld with the text of the refusal", err)
	}
	if _, err := inverseMethod.Call(t.Context(), nil, 2, 4); !errors.Is(err, ErrDown) {
		t.Errorf("got %v without links, want %v", err, ErrDown)
	}
}

func TestMethodPassesItsTimeoutAndEndsWithTheContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var sent Call
	_, err := inverseMethod.Within(time.Minute).Call(ctx, linksTo(func(call Call) { sent = call; cancel() }), 2, 4)
	if !errors.Is(err, context.Canceled) || sent.Node != 2 || sent.Service != 99 || sent.Timeout != time.Minute {
		t.Errorf("got %v after %+v, want a canceled call of a minute to service 99 of node 2", err, sent)
	}
	sent.Refuse(ErrLost) // Late and repeated replies must not block.
	sent.Refuse(ErrLost)
}

func TestMethodReachesALocalService(t *testing.T) {
	var answer Answer
	caller := kit.AddressFor("caller", func(message any) { answer = message.(Answer) })
	inverseMethod.SendLocal(inverseService, 1, 2, caller, 7)
	if got, err := inverseMethod.Result(Returned(answer)); got != 0.5 || err != nil || answer.Token != 7 {
		t.Errorf("got %v and %v with token %d, want 0.5 with token 7", got, err, answer.Token)
	}
}
