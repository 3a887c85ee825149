package hostile

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"hash"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// guessRate is how many wrong passwords come in a second.
const guessRate = 500

// What docs/reference/access.md promises for a node with two cores. After a quiet time, a second's worth is admitted at once.
const (
	cores          = 2
	handshakeRate  = 50 * cores  // TLS handshakes a second that lead to no login
	derivationRate = 0.1 * cores // CPU seconds a second for the checks of passwords
)

// The listeners with logins, as a broker on memnet has them, and the password of the user admin.
const (
	plainAddress  = "127.0.0.1:9093"
	secureAddress = "127.0.0.1:9094"
	rightPassword = "the right one"
)

// withLogins adds two listeners with logins, of which the second has TLS. It also limits the test to two cores, from
// which the broker computes its share for logins.
func withLogins(t *testing.T, plain, secure string) func(*config.Config) {
	before := runtime.GOMAXPROCS(cores)
	t.Cleanup(func() { runtime.GOMAXPROCS(before) })
	cert, key := writeCertificate(t)
	mechanisms := []string{login.Plain, login.ScramSHA256}
	return func(c *config.Config) {
		c.Access.FirstUser = "admin:" + rightPassword
		c.Listeners = []config.Listener{
			{Name: "plain", Bind: plain, SASL: mechanisms},
			{Name: "secure", Bind: secure, SASL: mechanisms, TLS: config.ListenerTLS{Cert: cert, Key: key}},
		}
	}
}

func writeCertificate(t testing.TB) (cert, key string) {
	return authority.New(t, "Example").Issue(authority.Wish{Hosts: []string{"127.0.0.1"}}).Write(t, t.TempDir(), "server")
}

// TestGuessersLeaveOthersTheirLatency sends 500 wrong logins a second in virtual time. Each is refused, and no
// acknowledgement of the normal client waits for anything. BenchmarkGuessers measures what their CPU time adds.
func TestGuessersLeaveOthersTheirLatency(t *testing.T) {
	for kind, address := range map[string]string{plainKind: plainAddress, scramKind: plainAddress, secureKind: secureAddress} {
		t.Run(kind, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := startVirtual(t, withLogins(t, plainAddress, secureAddress))
				client := v.startSteady()
				attackers, refusals := newAssault(v.dialer, address), float64(scaled(200))
				defer attackers.end()
				attackers.add(map[string]int{kind: guessRate})
				clients.Eventually(t, "wrong passwords to be refused", func() bool {
					return v.metric("chronik_logins_total", "failed") >= refusals
				})
				attackers.end()
				if in := v.metric("chronik_logins_total", "done"); in > 0 {
					t.Errorf("%.0f clients have logged in with a wrong password", in)
				}
				v.awaitQuiet()
				checkNeverWaited(t, client)
			})
		})
	}
}

// TestGuessersGetOnlyTheirShareOfHandshakes counts the TLS handshakes that 500 wrong logins a second get, in each
// virtual second. Then a client from another address logs in, and waits only for the guessers' present turn.
func TestGuessersGetOnlyTheirShareOfHandshakes(t *testing.T) {
	const turn = time.Second / handshakeRate
	synctest.Test(t, func(t *testing.T) {
		v := startVirtual(t, withLogins(t, plainAddress, secureAddress))
		client := v.startSteady()
		attackers := newAssault(v.network.Host("192.0.2.1").DialContext, secureAddress)
		defer attackers.end()
		attackers.add(map[string]int{secureScramKind: guessRate})
		for second := 1; second <= scaled(10); second++ {
			time.Sleep(time.Second)
			synctest.Wait()
			got, allowed := int(v.metric("chronik_tls_handshakes_total", "secure", "done")), handshakeRate*(second+1)
			if got < allowed-1 || got > allowed+1 {
				t.Errorf("%d handshakes after %d s, want %d", got, second, allowed)
			}
		}
		s, err := clients.Dialer(v.network.Host("192.0.2.2").DialContext).Dial(t.Context(), secureAddress)
		must(t, err)
		defer s.Close()
		begun, other := time.Now(), &attacker{Socket: s}
		other.encrypt()
		must(t, other.handshake(login.Plain))
		_, err = other.authenticate("\x00admin\x00" + rightPassword)
		must(t, err)
		if took := time.Since(begun); took > 2*turn+time.Millisecond {
			t.Errorf("a login from another address took %v, want at most two turns of %v", took, turn)
		}
		checkNeverWaited(t, client)
	})
}

// TestGuessersGetOnlyTheirShareOfKeyDerivations runs in real time, because the broker limits key derivations by their
// CPU time, and that is zero in virtual time. It checks an upper bound, which a slow or busy machine only undercuts:
//
//	checks × CPU time of a check ≤ rate × (elapsed + 1 s)
//
// The CPU time of a check is the least that this machine needed for the same derivations during the test.
func TestGuessersGetOnlyTheirShareOfKeyDerivations(t *testing.T) {
	plain, err := node.FreeAddress()
	must(t, err)
	v := startOnSockets(t, withLogins(t, plain, "127.0.0.1:0"))
	client := v.startSteady()
	cost, begun := derivationCost(t), time.Now()
	for range scaled(300) {
		s, err := v.dialer.Dial(t.Context(), plain)
		must(t, err)
		guesser := &attacker{Socket: s}
		if guesser.handshake(login.Plain) == nil {
			if _, err := guesser.authenticate("\x00admin\x00wrong"); err == nil {
				t.Fatal("a wrong password was accepted")
			}
		}
		_ = s.Close() // The broker may have closed it already.
		cost = min(cost, derivationCost(t))
	}
	checks := v.metric("chronik_logins_total", login.Plain, "failed")
	if checks == 0 {
		t.Fatal("no password was checked")
	}
	used, allowed := checks*cost.Seconds(), derivationRate*(time.Since(begun).Seconds()+1)
	t.Logf("%.0f checks of at least %v each took %.2f CPU seconds, of %.2f that are allowed", checks, cost, used, allowed)
	// The factor is for the error of the estimate. Without a limit, checks take most of a core, four times their share.
	if used > 1.5*allowed {
		t.Error("checks of wrong passwords get more than their share of the processors")
	}
	client.Check()
	v.awaitQuiet()
}

// derivationCost estimates the CPU time of the two key derivations that a wrong PLAIN password causes. It computes a
// sixteenth of their iterations, so that a sample is cheap and rarely interrupted. It computes only the HMACs: the
// estimate must not be too high, and crypto/pbkdf2 is slower than the broker under the race detector.
func derivationCost(t *testing.T) time.Duration {
	const part = 16
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var before, after unix.Timespec
	must(t, unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &before))
	for _, function := range []func() hash.Hash{sha256.New, sha512.New} {
		mac := hmac.New(function, []byte(rightPassword))
		last := mac.Sum(nil)
		for range login.Iterations / part {
			mac.Reset()
			mac.Write(last)
			last = mac.Sum(last[:0])
		}
	}
	must(t, unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &after))
	return part * time.Duration(after.Nano()-before.Nano())
}
