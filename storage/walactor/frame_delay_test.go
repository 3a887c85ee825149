package walactor_test

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/countdown"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// appendPart sends the append of one group of a request, as its Raft core does.
func (b *bench) appendPart(request *countdown.Countdown, group wal.GroupID, size int) {
	b.log.Tell(walactor.Append{
		Update: entries(group, 1, size), ReplyTo: b.caller.Address, Token: uint64(group), Request: request,
	})
	request.Done()
	b.Run()
}

func TestTheBatchesOfARequestShareOneSync(t *testing.T) {
	b, request := newBench(t, 1), countdown.New(5)
	for group := range wal.GroupID(5) {
		b.appendPart(request, 1+group, 10)
	}
	for token := range uint64(5) {
		if err := b.appended(1 + token); err != nil || b.syncs != 1 {
			t.Fatalf("got %v after %d syncs", err, b.syncs)
		}
	}
}

func TestASlowGroupDelaysTheOthersOnlyBriefly(t *testing.T) {
	b := newBench(t, 1)
	b.appendPart(countdown.New(2), 1, 10)
	b.append(entries(2, 1, 10), 2)
	if b.Run(); b.syncs != 0 {
		t.Fatal("the frame has not waited")
	}
	if b.Advance(2 * time.Millisecond); b.syncs != 1 || b.appended(1) != nil || b.appended(2) != nil {
		t.Errorf("got %d syncs at the end of the delay", b.syncs)
	}
	b.append(entries(2, 2, 10), 3)
	if b.Run(); b.syncs != 2 {
		t.Error("the next frame waits for the same request")
	}
}
