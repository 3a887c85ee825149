package hostile

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// crowd is how many connections are held at once by attackers that the broker has no reason to disconnect yet.
// Those that send garbage come on top, as the broker closes them again and again.
func crowd() int { return scaled(10_000) }

// mixed returns attackers of all kinds that hold at least so many connections.
func mixed(connections int) map[string]int {
	each := (connections + 2) / 3
	return map[string]int{silentKind: each, readerKind: each, writerKind: each, garbageKind: connections / 10}
}

// busy reports whether the attackers of each kind that acts have done as many actions as there are of them.
func busy(actions map[string]int) bool {
	for name, count := range mixed(crowd()) {
		if attacks[name].pace > 0 && actions[name] < count {
			return false
		}
	}
	return true
}

// admit lets a crowd connect, and returns when the broker has accepted all of it. The crowd comes in ten steps, since
// a connection that overflows the listener's backlog and then stays silent may never reach the broker.
func (v *victim) admit(attackers *attackProcess, kinds func(connections int) map[string]int) {
	v.t.Helper()
	step := crowd() / 10
	for held := step; held <= crowd(); held += step {
		attackers.add(kinds(step))
		clients.Eventually(v.t, "the crowd to be accepted", func() bool { return v.connections() >= held })
	}
}

// checkHeld fails unless the whole crowd is connected, within the memory that requests may have.
func (v *victim) checkHeld() {
	v.t.Helper()
	if held := v.connections(); held < crowd() {
		v.t.Errorf("%d connections are held, want %d", held, crowd())
	}
	v.checkRequestMemory()
}

func (v *victim) checkRequestMemory() {
	v.t.Helper()
	if held := v.requestMemory(); held > requestMemory {
		v.t.Errorf("requests hold %d bytes, want at most %d", held, requestMemory)
	}
}

// TestNormalClientKeepsItsLatency has the normal client work beside the crowd in virtual time, until every attacker
// has acted. No acknowledgement may wait for anything. BenchmarkCrowd measures what the crowd's CPU time adds.
func TestNormalClientKeepsItsLatency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := startVirtual(t, withStallTime(config.Default().Limits.StallTime))
		v.fillBigTopic()
		client := v.startSteady()
		attackers := newAssault(v.dialer, v.address)
		defer attackers.end()
		attackers.add(mixed(crowd()))
		time.Sleep(slowPace)
		synctest.Wait()
		if actions := attackers.done(); !busy(actions) {
			t.Errorf("the attackers have done only %v", actions)
		}
		v.checkHeld()
		attackers.end()
		v.awaitQuiet()
		checkNeverWaited(t, client)
	})
}

// TestCrowdIsHeld has the whole crowd on real sockets at the same time, until its attackers have acted.
func TestCrowdIsHeld(t *testing.T) {
	must(t, needFiles(crowd()+crowd()/10))
	v := startOnSockets(t, withStallTime(2*node.Deadline))
	v.fillBigTopic()
	client := v.startSteady()
	attackers := startAttackProcess(t, v.address)
	v.admit(attackers, mixed)
	clients.Eventually(t, "the attackers to act", func() bool { return busy(attackers.done()) })
	client.Check()
	v.checkHeld()
	attackers.end()
	v.awaitQuiet()
	client.Check()
}

// TestCrowdIsForgotten has the crowd come to a broker that disconnects slow clients soon. They reconnect, and stay
// until the broker has disconnected as many as there are slow writers.
func TestCrowdIsForgotten(t *testing.T) {
	must(t, needFiles(crowd()+crowd()/10))
	v := startOnSockets(t)
	v.fillBigTopic()
	client := v.startSteady()
	attackers, kinds := startAttackProcess(t, v.address), mixed(crowd())
	disconnected := func() int { return int(v.metric("chronik_connections_ended_total", "idle")) }
	for begun, soak := time.Now(), soakTime(t); ; {
		wanted := disconnected() + kinds[writerKind]
		attackers.add(kinds)
		clients.Eventually(t, "slow clients to be disconnected", func() bool {
			v.checkRequestMemory()
			return disconnected() >= wanted && attackers.done()[garbageKind] >= kinds[garbageKind]
		})
		client.Check()
		attackers.end()
		v.awaitQuiet()
		client.Check()
		if time.Since(begun) >= soak {
			return
		}
	}
}

// soakTime is how long the attack is repeated; 0 means once.
func soakTime(t *testing.T) time.Duration {
	text := os.Getenv("CHRONIK_SOAK")
	if text == "" {
		return 0
	}
	d, err := time.ParseDuration(text)
	must(t, err)
	return d
}

// TestMemoryOfTenThousandConnections is about clients that have made themselves known and are idle.
func TestMemoryOfTenThousandConnections(t *testing.T) {
	const most = 25 << 10
	must(t, needFiles(crowd()))
	v := startOnSockets(t)
	client := v.startSteady()
	attackers := startAttackProcess(t, v.address)
	before := memoryInUse()
	v.admit(attackers, func(connections int) map[string]int { return map[string]int{greetedKind: connections} })
	each := (memoryInUse() - before) / int64(crowd())
	t.Logf("%d connections, %d bytes each", crowd(), each)
	if each > most {
		t.Errorf("an idle connection costs %d bytes, want at most %d", each, most)
	}
	v.checkHeld()
	client.Check()
	attackers.end()
	v.awaitQuiet()
}
