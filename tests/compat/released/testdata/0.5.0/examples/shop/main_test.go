//go:build unix

package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// TestMain makes the test binary act as the program in the processes that the test starts.
func TestMain(m *testing.M) {
	if os.Getenv("SHOP_TEST_PROCESS") != "" {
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

type process struct {
	*exec.Cmd
	orders io.Writer
}

func start(ctx context.Context, t *testing.T, lines chan<- string, args ...string) process {
	command := exec.CommandContext(ctx, os.Args[0], args...)
	command.Env = append(os.Environ(), "SHOP_TEST_PROCESS=1", "SHOP_SECRET=a-secret-of-this-test")
	orders, err := command.StdinPipe()
	must(t, err)
	output, stdout := io.Pipe()
	command.Stdout, command.Stderr = stdout, t.Output()
	must(t, command.Start())
	t.Cleanup(func() {
		_ = command.Wait() // the end of ctx has killed it
		stdout.Close()
	})
	go func() {
		for scanner := bufio.NewScanner(output); scanner.Scan(); {
			select {
			case lines <- scanner.Text():
			case <-ctx.Done():
			}
		}
	}()
	return process{command, orders}
}

func TestThreeProcessesBillEachOrderOnce(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*node.Deadline)
	defer cancel()
	var addresses []string
	for range 3 {
		address, err := node.FreeAddress()
		must(t, err)
		addresses = append(addresses, address)
	}
	lines := make(chan string, 10_000)
	var processes []process
	for i := range 3 {
		processes = append(processes,
			start(ctx, t, lines, "-id", strconv.Itoa(i+1), "-dir", t.TempDir(), "-peers", strings.Join(addresses, ",")))
	}
	invoices := map[string]string{} // by item
	orderAndAwait := func(at []process, total int) {
		for n := len(invoices); n < total; n++ {
			_, err := fmt.Fprintf(at[n%len(at)].orders, "customer-%d@example.com item-%d\n", n%40, n)
			must(t, err)
		}
		for len(invoices) < total {
			select {
			case <-ctx.Done():
				t.Fatalf("%d of %d invoices were mailed", len(invoices), total)
			case line := <-lines:
				if words := strings.Fields(line); words[0] == "mailed" {
					invoice, item := words[1], words[5]
					if earlier, seen := invoices[item]; seen && earlier != invoice {
						t.Fatalf("%s has the invoices %s and %s", item, earlier, invoice)
					}
					invoices[item] = invoice
				}
			}
		}
	}
	orderAndAwait(processes, 600)

	must(t, processes[0].Process.Signal(os.Interrupt))
	t.Log("the first process has ended with the error", processes[0].Wait()) // its stop has a limit in real time
	orderAndAwait(processes[1:], 900)
}
