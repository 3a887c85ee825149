package commands

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// What all tests share: the program, and a node where everything needs a permission.
var (
	program string
	open    string // address of a listener without logins, whose clients may do everything
	safe    string // address of one with logins
	narrow  string // address of one that has SCRAM-SHA-256 only
	nowhere string // a reserved address at which nothing listens
	config  string // the configuration of the node
)

// The first user of the node may do everything.
const (
	admin    = "admin"
	password = "change me"
)

func TestMain(m *testing.M) {
	os.Exit(node.Main(&program, func() int {
		end, err := serve()
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		defer end()
		return m.Run()
	}))
}

// bounded returns a context that ends with the test, or after node.Deadline.
func bounded(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	t.Cleanup(cancel)
	return ctx
}

// eventually polls until a condition holds, and fails the test after node.Deadline.
func eventually(t testing.TB, what string, condition func() bool) {
	t.Helper()
	for begun := time.Now(); !condition(); time.Sleep(25 * time.Millisecond) {
		if time.Since(begun) > node.Deadline {
			t.Fatalf("waited %v for %s", node.Deadline, what)
		}
	}
}

// serve starts the shared node.
func serve() (end func(), err error) {
	folder, err := os.MkdirTemp("", "chronik-commands-")
	if err != nil {
		return nil, err
	}
	var http string
	for _, address := range []*string{&open, &safe, &narrow, &nowhere, &http} {
		if *address, err = node.FreeAddress(); err != nil {
			return nil, err
		}
	}
	config = filepath.Join(folder, "chronik.toml")
	text := fmt.Sprintf(`data_dir = %q
bind = {kafka = %q, metrics = %q}
listeners = [{name = "safe", bind = %q, sasl = ["SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"]},
  {name = "narrow", bind = %q, sasl = ["SCRAM-SHA-256"]}]
groups = {initial_rebalance_delay = "0s", offsets_partitions = 4}
log = {retention_check_interval = "24h"} # Tests write records with fixed dates, which must not expire.
[access]
acls = true
super_users = "User:ANONYMOUS"
first_user = "%s:%s"
`, filepath.Join(folder, "data"), open, http, safe, narrow, admin, password)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), node.Deadline)
	defer cancel()
	process, err := node.Start(ctx, node.Options{Binary: program, Config: config, Address: open, HTTP: http})
	if err != nil {
		return nil, err
	}
	return func() {
		process.Kill()
		_ = os.RemoveAll(folder) // a leftover in the temporary folder does no harm
	}, nil
}
