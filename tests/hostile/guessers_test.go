package hostile

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/certs/authority"
	"github.com/chronik-go/chronik/tests/node"
)

// guesses is how many wrong passwords come in a second.
const guesses = 500

// TestGuessersLeaveOthersTheirLatency compares the normal client's p99 while 500 wrong logins a second come to its
// node with that while they come to another node beside it, in turns. The median of the ratios counts. What the
// guessers themselves take of a machine with two cores hits both alike: it makes several milliseconds out of one.
//
//	CHRONIK_SOAK=1m go test -count=1 -v -run Guessers ./tests/hostile
//
// takes a minute for each mechanism, no more however long a soak is, and wants at most 1.2 times.
// Without CHRONIK_SOAK there are a few windows, and it is 1.5 times, as for other attacks; over TLS 2.5.
func TestGuessersLeaveOthersTheirLatency(t *testing.T) {
	if node.Race {
		t.Skip("measures times")
	}
	here, plain, secure := startClosed(t)
	there, otherPlain, otherSecure := startClosed(t)
	client := startSteady(t, here.address)
	for _, one := range []struct{ kind, address, other string }{
		{plainKind, plain, otherPlain}, {scramKind, plain, otherPlain}, {secureKind, secure, otherSecure},
	} {
		t.Run(one.kind, func(t *testing.T) {
			compareGuesses(t, client, one.kind,
				&guessed{here, startHorde(t, one.address)}, &guessed{there, startHorde(t, one.other)})
		})
	}
	client.check()
}

// guessed is a node whose passwords are guessed.
type guessed struct {
	*victim
	attackers *horde
}

// p99 measures the client while they guess. The attackers get what others leave of the processors: they may not do
// their part.
func (g *guessed) p99(client *steady, kind string, window time.Duration) (p99 time.Duration, done bool) {
	wanted := int64(guesses * window / time.Second)
	g.attackers.hold(map[string]int{kind: guesses})
	p99 = client.p99(window)
	deeds := g.attackers.rest()[kind]
	g.quiet(8)
	return p99, deeds >= wanted*9/10
}

// startClosed starts the program with a listener without logins for the normal client, and two with.
func startClosed(t *testing.T) (v *victim, plain, secure string) {
	t.Helper()
	var free [4]string
	for i := range free {
		var err error
		free[i], err = node.FreeAddress()
		must(t, err)
	}
	dir := t.TempDir()
	cert, key := authority.New(t, "Example").Issue(authority.Wish{Hosts: []string{"127.0.0.1"}}).Write(t, dir, "server")
	config := authority.File(t, dir, "node.toml", fmt.Appendf(nil, `
		data_dir = %q
		bind.kafka = %q
		bind.metrics = %q
		access.first_user = "admin:the right one"
		storage.reserve_bytes = 0
		[[listeners]]
		name = "plain"
		bind = %q
		sasl = ["PLAIN", "SCRAM-SHA-256"]
		[[listeners]]
		name = "secure"
		bind = %q
		sasl = ["PLAIN"]
		tls = { cert = %q, key = %q }
	`, dir+"/data", free[0], free[1], free[2], free[3], cert, key))
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	p, err := node.Start(ctx, node.Options{Binary: server, Config: config, Address: free[0], HTTP: free[1]})
	must(t, err)
	t.Cleanup(func() {
		if err := p.Stop(patience); err != nil {
			t.Errorf("stop: %v", err)
		}
	})
	v = &victim{
		t: t, address: free[0], pid: p.PID(), gauge: func(name string) float64 { return scraped(t, p.HTTP, name) },
	}
	return v, free[2], free[3]
}

// compareGuesses measures in turns and judges.
func compareGuesses(t *testing.T, client *steady, kind string, here, there *guessed) {
	const fewest, most, quiet, never = 5, 10, 0.15, 4
	window, bound, length := time.Second, 1.5, min(soakTime(t), time.Minute)
	switch {
	case length > 0:
		window, bound = 2*time.Second, 1.2
	case kind == secureKind: // the first seconds have the burst of handshakes that a quiet time allows
		bound = 2.5
	}
	foreign := &others{t: t, ours: []int{
		os.Getpid(), here.pid, there.pid, here.attackers.command.Process.Pid, there.attackers.command.Process.Pid,
	}}
	calm, begun, since := client.p99(window), time.Now(), foreign.now()
	var ratios, near, far []float64
	for turns := 0; turns < fewest || time.Since(begun) < length || turns < most && !within(ratios, bound); turns++ {
		other, done := there.p99(client, kind, window)
		own, too := here.p99(client, kind, window)
		if done && too {
			ratios = append(ratios, float64(own)/float64(other))
			near, far = append(near, float64(own)), append(far, float64(other))
		}
	}
	if len(ratios) == 0 {
		t.Skip("the attackers do too little: others leave them no processor")
	}
	ratio, took := quantile(ratios, 0.5), foreign.share(since)
	t.Logf("p99 %v with %d wrong logins a second here and %v with them at another node: %.2f times; %v without any",
		time.Duration(quantile(near, 0.5)), guesses, time.Duration(quantile(far, 0.5)), ratio, calm)
	switch {
	case ratio <= bound:
	case took > quiet && ratio < never:
		t.Skipf("not judged: others took %.0f %% of the processors", 100*took)
	default:
		t.Errorf("the p99 is %.2f times that beside another node, want at most %.1f: %.2f", ratio, bound, ratios)
	}
}

// within tells whether there are ratios, and whether half of them keep to the bound.
func within(ratios []float64, bound float64) bool {
	return len(ratios) > 0 && quantile(ratios, 0.5) <= bound
}
