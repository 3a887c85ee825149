package fetch

import (
	"testing"

	"github.com/chronik-go/chronik/actors/partition"
)

func TestWatchIsRegisteredOncePerOffset(t *testing.T) {
	var w watches
	r := &partition.Replica{}
	token, send := w.arm(watched{replica: r}, 5, subscriber{fetch: 1}, 1)
	if !send {
		t.Fatal("the first fetch registers nowhere")
	}
	if again, send := w.arm(watched{replica: r}, 5, subscriber{fetch: 2}, 2); send || again != token {
		t.Fatal("a fetch from the same offset registers again")
	}
	if _, send := w.arm(watched{replica: r}, 6, subscriber{fetch: 3}, 2); !send {
		t.Fatal("a fetch from another offset does not register")
	}
	if subscribers := w.woken(partition.Woken{Token: token, Offset: 5}); len(subscribers) != 0 {
		t.Fatalf("woke %v for the offset before", subscribers)
	}
	late := partition.Woken{Token: token, Offset: 6}
	subscribers := w.woken(late)
	if len(subscribers) != 2 || subscribers[0].fetch != 2 || subscribers[1].fetch != 3 {
		t.Fatalf("woke %v, want fetches 2 and 3: 1 is over", subscribers)
	}
	if len(w.woken(late)) != 0 {
		t.Fatal("woke twice")
	}
	if _, send := w.arm(watched{replica: r}, 6, subscriber{fetch: 4}, 4); !send {
		t.Fatal("a watch that fired is not registered again")
	}
}

func TestReadersOfCommittedRecordsWatchForThemselves(t *testing.T) {
	var w watches
	r := &partition.Replica{}
	all, _ := w.arm(watched{replica: r}, 5, subscriber{fetch: 1}, 1)
	committed, send := w.arm(watched{replica: r, stable: true}, 3, subscriber{fetch: 2}, 1)
	if !send || committed == all {
		t.Fatal("the last stable offset and the high watermark share a watch")
	}
	if subscribers := w.woken(partition.Woken{Token: all, Offset: 5}); len(subscribers) != 1 || subscribers[0].fetch != 1 {
		t.Errorf("got %v, want who waits for the high watermark", subscribers)
	}
}

func TestOutdatedWakeUpFindsNothing(t *testing.T) {
	var w watches
	r := &partition.Replica{}
	token, _ := w.arm(watched{replica: r}, 5, subscriber{fetch: 1}, 1)
	var unwaited []uint64
	w.reset(func(_ *partition.Replica, token uint64) { unwaited = append(unwaited, token) })
	if len(unwaited) != 1 || unwaited[0] != token {
		t.Fatalf("took back %v, want %d", unwaited, token)
	}
	fresh, send := w.arm(watched{replica: r}, 5, subscriber{fetch: 2}, 2)
	if !send || fresh == token {
		t.Fatal("a new generation uses old tokens")
	}
	if len(w.woken(partition.Woken{Token: token, Offset: 5})) != 0 || len(w.woken(partition.Woken{Token: 99})) != 0 {
		t.Fatal("an outdated token woke somebody")
	}
}
