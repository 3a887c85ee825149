//go:build unix

package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// TestMain makes the test binary act as the program in the processes that the test starts.
func TestMain(m *testing.M) {
	if os.Getenv("BANK_TEST_PROCESS") != "" {
		main()
		return
	}
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// teller runs three processes, and remembers what they have to confirm.
type teller struct {
	t         *testing.T
	ctx       context.Context
	dir       string
	peers     []string
	processes [3]*exec.Cmd
	inputs    [3]io.Writer
	lines     chan string

	unconfirmed map[string]entry // by receipt
	reported    map[string]int64 // the balance in the confirmation, by receipt
}

type entry struct {
	line    string
	process int
}

func (l *teller) start(i int) {
	command := exec.CommandContext(l.ctx, os.Args[0],
		"-id", fmt.Sprint(i+1), "-dir", fmt.Sprint(l.dir, "/", i), "-peers", strings.Join(l.peers, ","))
	command.Env = append(os.Environ(), "BANK_TEST_PROCESS=1", "BANK_SECRET=a-secret-of-this-test")
	input, err := command.StdinPipe()
	must(l.t, err)
	output, stdout := io.Pipe()
	command.Stdout, command.Stderr = stdout, l.t.Output()
	must(l.t, command.Start())
	l.t.Cleanup(func() {
		_ = command.Wait() // The test or the end of ctx has killed it.
		stdout.Close()
	})
	go func() {
		for scanner := bufio.NewScanner(output); scanner.Scan(); {
			l.lines <- scanner.Text()
		}
	}()
	l.processes[i], l.inputs[i] = command, input
}

func (l *teller) kill(i int) {
	must(l.t, l.processes[i].Process.Kill())
	_ = l.processes[i].Wait() // The error is the signal.
}

func (l *teller) enter(process int, line string) {
	l.unconfirmed[strings.Fields(line)[0]] = entry{line, process}
	_, err := fmt.Fprintln(l.inputs[process], line)
	must(l.t, err)
}

// await returns when at most so many deposits are unconfirmed.
func (l *teller) await(left int) {
	for len(l.unconfirmed) > left {
		select {
		case <-l.ctx.Done():
			l.t.Fatalf("these deposits are not confirmed: %v", l.unconfirmed)
		case line := <-l.lines:
			var receipt, account string
			var balance int64
			if _, err := fmt.Sscanf(line, "confirmed %s %s has %d", &receipt, &account, &balance); err == nil {
				receipt = strings.TrimSuffix(receipt, ":")
				l.reported[receipt] = balance
				delete(l.unconfirmed, receipt)
			}
		}
	}
}

// A confirmed deposit is never entered again, so a lost one is missing from the sum. The others are entered
// again, and some of them have been stored already.
func TestBalancesSurviveKilledMembers(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 4*node.Deadline)
	defer cancel()
	l := &teller{
		t: t, ctx: ctx, dir: t.TempDir(), lines: make(chan string, 10_000),
		unconfirmed: map[string]entry{}, reported: map[string]int64{},
	}
	for range l.processes {
		address, err := node.FreeAddress()
		must(t, err)
		l.peers = append(l.peers, address)
	}
	for i := range l.processes {
		l.start(i)
	}
	seed := rand.Uint64()
	t.Log("seed", seed)
	random, want := rand.New(rand.NewPCG(seed, 0)), map[string]int64{}
	// A deposit of 0 is a write, so an outdated activation cannot answer it.
	checkBalances := func(when string) {
		for account := range want {
			l.enter(random.IntN(3), fmt.Sprint(when, account, " ", account, " 0"))
		}
		l.await(0)
		for account, balance := range want {
			if got := l.reported[when+account]; got != balance {
				t.Fatalf("%s has %d at %s, want %d", account, got, when, balance)
			}
		}
	}
	victims := random.Perm(3)
	if testing.Short() {
		victims = victims[:1]
	}
	for round, victim := range victims {
		const count = 300
		for n := range count {
			account, amount := fmt.Sprint("customer-", random.IntN(12)), 1+random.Int64N(1e9)
			want[account] += amount
			l.enter(n%3, fmt.Sprintf("%d-%d %s %d", round, n, account, amount))
		}
		l.await(count * 3 / 4)
		l.kill(victim)
		for _, e := range l.unconfirmed {
			if e.process == victim {
				l.enter((victim+1)%3, e.line)
			}
		}
		l.await(0)
		l.start(victim)
		checkBalances(fmt.Sprint("round-", round, "-"))
	}
	for i := range l.processes {
		l.kill(i)
	}
	for i := range l.processes {
		l.start(i)
	}
	checkBalances("restart-")
}
