package chroniktest_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/protocol"
)

var ordersTopic = chroniktest.Topics(1, "orders")

// expectFailure runs a test in virtual time, and checks that it fails with each of the texts.
func expectFailure(t *testing.T, test func(testing.TB), texts ...string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		t.Helper()
		r := tried(test)
		all := strings.Join(r.output, "\n")
		for _, want := range texts {
			if !r.failed || !strings.Contains(all, want) {
				t.Errorf("got %.2000s\nwant a failure with %q", all, want)
			}
		}
	})
}

func values(ledger *chroniktest.Ledger) string {
	var all []string
	for _, entry := range ledger.Entries() {
		all = append(all, entry.Value)
	}
	return strings.Join(all, " ")
}

func TestEachTargetCrashesAndIsRestarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), ordersTopic)
		sent := b.Feed("orders")
		if _, _, err := b.Client(t, kgo.TransactionalID("payer")).ProducerID(bounded(t)); err != nil {
			t.Fatal(err)
		}
		for _, target := range []chroniktest.Target{
			chroniktest.LeaderOf("orders", 0), chroniktest.Controller(), chroniktest.GroupCoordinator("billing"),
			chroniktest.TransactionCoordinator("payer"), chroniktest.Listener(2), chroniktest.Link(1, 3),
			chroniktest.Actor(1, "broker/partitions"), chroniktest.Actor(2, "broker/raft/group-orders-*/applier"),
			chroniktest.Actor(3, "broker/storage/wal"), // The node exits.
		} {
			fault := b.Crash(target)
			if fault.AwaitRestart(); fault.Fired() != 1 {
				t.Errorf("%s: fired %d times", fault, fault.Fired())
			}
			time.Sleep(3 * time.Second)
		}
		b.AssertExactlyOnce(sent, b.Stored("orders"))
	})
}

func TestAHungLeaderIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), ordersTopic)
		client, begun := b.Client(t), time.Now()
		hang := b.Hang(chroniktest.LeaderOf("orders", 0))
		hang.AwaitFired()
		if produce(t, client, "past the hang"); time.Since(begun) < time.Second {
			t.Errorf("the write took only %v", time.Since(begun))
		}
		time.Sleep(5 * time.Second)
		hang.End()
		hang.AwaitRestart()
	})
}

func TestAKillEndsTheHangsOfItsNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, ordersTopic)
		b.Hang(chroniktest.Actor(1, "broker/storage/wal")).AwaitFired()
		b.Restart()
		produce(t, b.Client(t), "after the restart")
	})
}

func TestACrashedWriteRequestIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), ordersTopic)
		fault := b.Crash(chroniktest.WriteRequest())
		produce(t, b.Client(t), "a", "b")
		if got := values(b.Stored("orders")); got != "a b" || fault.Fired() != 1 {
			t.Errorf("got %q after %d crashes", got, fault.Fired())
		}
	})
}

func TestFaultsOnRequests(t *testing.T) {
	type requests = chroniktest.Requests
	for name, test := range map[string]struct {
		arm    func(requests) *chroniktest.Fault
		stored string
		err    error
		takes  time.Duration
	}{
		"DropResponse": {arm: func(r requests) *chroniktest.Fault { return r.DropResponse(2) }, stored: "a a a"},
		"DropRequest":  {arm: func(r requests) *chroniktest.Fault { return r.DropRequest(2) }, stored: "a"},
		"Fail": {
			arm: func(r requests) *chroniktest.Fault { return r.Fail(protocol.PolicyViolation) }, err: kerr.PolicyViolation,
		},
		"FailAfter": {
			arm: func(r requests) *chroniktest.Fault { return r.FailAfter(protocol.RequestTimedOut) }, stored: "a a",
		},
		"Delay": {
			arm: func(r requests) *chroniktest.Fault { return r.Delay(5 * time.Second) }, stored: "a", takes: 5 * time.Second,
		},
		"DelayResponse": {
			arm:    func(r requests) *chroniktest.Fault { return r.DelayResponse(5 * time.Second) },
			stored: "a", takes: 5 * time.Second,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := chroniktest.Start(t, chroniktest.Topics(1, "orders", "other"))
				client := b.Client(t, kgo.DisableIdempotentWrite(), kgo.ClientID("shop"))
				fault := test.arm(b.On(kmsg.Produce).Topic("orders").Partition(0).Client("shop").Node(1))
				if err := client.ProduceSync(bounded(t), &kgo.Record{Topic: "other"}).FirstErr(); err != nil || fault.Fired() > 0 {
					t.Errorf("got %v and %d faults for another topic", err, fault.Fired())
				}
				begun := time.Now()
				err := client.ProduceSync(bounded(t), &kgo.Record{Topic: "orders", Value: []byte("a")}).FirstErr()
				if got := values(b.Stored("orders")); got != test.stored || !errors.Is(err, test.err) || time.Since(begun) < test.takes {
					t.Errorf("got %q and %v after %v", got, err, time.Since(begun))
				}
			})
		})
	}
}

func TestSkipAndAlways(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, ordersTopic)
		client, fault := b.Client(t), b.On(kmsg.Produce).Skip(2).Always().Fail(protocol.PolicyViolation)
		for n := range 7 {
			if n == 5 {
				fault.End()
			}
			client.ProduceSync(bounded(t), &kgo.Record{Topic: "orders", Value: fmt.Append(nil, n)})
		}
		if got := values(b.Stored("orders")); got != "0 1 5 6" {
			t.Errorf("got %q", got)
		}
	})
}

func TestLinksDisksAndLeaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(4), ordersTopic)
		sent, client := b.Feed("orders"), b.Client(t)
		for id := int32(1); id <= 4; id++ { // One of them has no replica at first.
			if b.MoveLeader("orders", 0, id); b.Leader("orders", 0) != id {
				t.Fatalf("node %d leads, want node %d", b.Leader("orders", 0), id)
			}
		}
		links := []*chroniktest.Fault{b.CutLink(4, 1), b.CutLink(4, 2), b.CutLink(4, 3)}
		if time.Sleep(10 * time.Second); b.Leader("orders", 0) == 4 {
			t.Error("node 4 leads without a link")
		}
		links[0].End()
		b.Heal(4)
		b.MoveLeader("orders", 0, 4)
		var disks []*chroniktest.Fault
		for _, replica := range []int32{1, 2, 3, 4} {
			disks = append(disks, b.SlowDisk(replica, 300*time.Millisecond))
		}
		begun := time.Now()
		if produce(t, client, "slow"); time.Since(begun) < 300*time.Millisecond {
			t.Errorf("a write to slow disks took %v", time.Since(begun))
		}
		if err := client.ProduceSync(bounded(t), &kgo.Record{Topic: "new"}).FirstErr(); err != nil { // All nodes write metadata.
			t.Error(err)
		}
		for _, disk := range disks {
			disk.AwaitFired()
			disk.End()
		}
		b.PowerOff()
		b.Restart()
		b.AssertExactlyOnce(sent, b.Stored("orders"))
	})
}

func TestAFaultThatNeverFiresFailsTheTest(t *testing.T) {
	expectFailure(t, func(t testing.TB) {
		b := chroniktest.Start(t, ordersTopic)
		b.On(kmsg.Produce).Topic("typo").DropResponse(1)
		b.On(kmsg.Produce).Times(3).Delay(time.Millisecond)
		b.On(kmsg.EndTxn).Fail(protocol.NotCoordinator).End()
		b.Crash(chroniktest.Actor(1, "broker/typo"))
		b.Hang(chroniktest.Child("billing"))
		produce(t, b.Client(t), "a")
		b.SlowDisk(1, time.Second).End()
	},
		`never fired: drop the response to 1 Produce request for topic "typo"`, "only 1 of 3 times",
		"never fired: fail 1 EndTxn request with NOT_COORDINATOR", "never fired: crash broker/typo of node 1",
		`never fired: hang a child of group "billing"`, "never fired: slow down the disk", "the timeline of the faults",
	)
}

func TestImpossibleFaultsAreExplained(t *testing.T) {
	expectFailure(t, func(t testing.TB) {
		b := chroniktest.Start(t, ordersTopic)
		b.Crash(chroniktest.LeaderOf("typo", 0))
		b.Crash(chroniktest.LeaderOf("orders", 1))
		b.Crash(chroniktest.Listener(2))
		b.Crash(chroniktest.Target{})
		b.Crash(chroniktest.Actor(1, "broker/["))
		b.Crash(chroniktest.WriteRequest()).AwaitRestart()
		b.CutLink(1, 1)
		b.SlowDisk(1, 0)
		b.On(kmsg.Produce).DropResponse(0)
		b.On(kmsg.Produce).Topic("").Delay(time.Second)
		b.On(kmsg.Heartbeat).Topic("orders").Delay(time.Second)
		b.Feed("typo")
		b.Kill()
		b.Hang(chroniktest.Listener(1))
	},
		`there is no topic "typo"`, "has the partitions 0 to 0", "there is no node 2", "zero value", "syntax error",
		"use AwaitFired", "two different nodes", "must be positive", "at least 1", "a name is empty",
		"cannot be limited to a topic", "cannot feed", "node 1 is stopped",
	)
	expectFailure(t, func(t testing.TB) { chroniktest.Start(t).On(kmsg.Fetch).Times(2) }, "On(kmsg.Fetch) has armed no fault")
	expectFailure(t, func(t testing.TB) { chroniktest.Start(t, chroniktest.Seeds(3)) }, "an option of Chaos")
}

func TestAKillDoesNotOvertakeAHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, ordersTopic)
		if hang := b.Hang(chroniktest.LeaderOf("orders", 0)); hang.Fired() != 1 {
			t.Error("Hang has returned before the fault has fired")
		}
		b.Restart()
		produce(t, b.Client(t), "after the restart")
	})
}

func TestAFaultDoesNotFireInAKilledNode(t *testing.T) {
	expectFailure(t, func(t testing.TB) {
		b := chroniktest.Start(t, ordersTopic)
		b.Embed(func(p *chroniktest.Process) error {
			p.Spawn(p.Kafka())
			return nil
		})
		synctest.Wait()
		b.Hang(chroniktest.Actor(1, "broke?")) // The next message of the root is the Stop of the kill.
		begun := time.Now()
		if b.Kill(); time.Since(begun) < 5*time.Second {
			t.Logf("the kill was prompt")
		}
	}, "the kill was prompt", "never fired: hang")
}

func TestASlowDiskOutlastsAnotherFaultOfTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, ordersTopic)
		client := b.Client(t)
		b.SlowDisk(1, 300*time.Millisecond)
		second := b.SlowDisk(1, time.Millisecond)
		produce(t, client, "a")
		second.End()
		begun := time.Now()
		if produce(t, client, "b"); time.Since(begun) < 300*time.Millisecond {
			t.Errorf("the write took only %v", time.Since(begun))
		}
	})
}

func TestASkippedTestNeedNotFireItsFaults(t *testing.T) {
	t.Run("skipped", func(t *testing.T) {
		chroniktest.InVirtualTime(t, func(t *testing.T) {
			chroniktest.Start(t).On(kmsg.Produce).DropResponse(1)
			t.SkipNow()
		})
	})
}

func TestAssertionsThatWouldProveNothingFail(t *testing.T) {
	expectFailure(t, func(t testing.TB) {
		b, sent, other := chroniktest.Start(t, ordersTopic), new(chroniktest.Ledger), new(chroniktest.Ledger)
		produce(t, b.Client(t), "a")
		sent.Add(nil, []byte("a"))
		other.Add(nil, []byte("A"))
		b.AssertNoneDoubled(sent, sent)
		b.AssertNoneDoubled(sent, other)
		b.AssertOrderByKey(sent, b.Stored("orders"))
	}, "the same Ledger", "none of the 1 records", "no record has a key")
}

func TestAnAssertionSeesADuplicateAfterTheEndOfASession(t *testing.T) {
	expectFailure(t, func(t testing.TB) {
		b, sent, got := chroniktest.Start(t), new(chroniktest.Ledger), new(chroniktest.Ledger)
		sent.Add(nil, nil)
		got.Add(nil, nil)
		defer time.AfterFunc(50*time.Second, func() { got.Add(nil, nil) }).Stop()
		b.AssertExactlyOnce(sent, got)
	}, "records are duplicates")
}
