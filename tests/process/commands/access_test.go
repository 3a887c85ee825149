package commands

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// joined makes a user with a password and returns it.
func joined(t *testing.T, name string) string {
	t.Helper()
	secret := "secret of " + name
	chronik(t, "user", "set", name).reads(secret + "\r\n").succeeds(t)
	return secret
}

// A user gets a password from a file, from standard input or after a question, and never sees it again.
func TestAUserFromBeginningToEnd(t *testing.T) {
	t.Parallel()
	const name = "jürgen müller" // and a password in a file that was saved on Windows
	file := filepath.Join(t.TempDir(), "new.txt")
	if err := os.WriteFile(file, []byte("\ufeffgeheim ü 1\r\nnot this\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	made := chronik(t, "user", "set", name, "--new-password-file", file).succeeds(t)
	if want := name + " can log in with SCRAM-SHA-256, SCRAM-SHA-512\n"; made != want {
		t.Errorf("got %q, want %q", made, want)
	}
	for _, mechanism := range []string{"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"} {
		chronik(t, "topic", "list", "--mechanism", mechanism).as(name, "geheim ü 1").succeeds(t)
	}
	screen := chronik(t, "user", "set", name, "--only", "scram-sha-512").atTerminal(t, 100)
	screen.sees("New password of " + name)
	screen.types("typed once\r")
	screen.sees("Once more: ")
	screen.types("typed once\r")
	if status, shown := screen.ends(); status != 0 || strings.Contains(shown, "typed once") {
		t.Errorf("got %d, %s", status, shown)
	}
	chronik(t, "topic", "list").as(name, "typed once").succeeds(t)
	chronik(t, "topic", "list", "--mechanism", "SCRAM-SHA-256").as(name, "geheim ü 1").fails(t, 1, "does not let")

	var listed []struct {
		Name        string
		Credentials []struct {
			Mechanism  string
			Iterations int
		}
	}
	chronik(t, "user", "list", name, "--json").decodes(t, &listed)
	if len(listed) != 1 || len(listed[0].Credentials) != 1 || listed[0].Credentials[0].Iterations != 4096 {
		t.Errorf("got %+v", listed)
	}
	if got := chronik(t, "user", "list").succeeds(t); !strings.Contains(got, name) || !strings.Contains(got, admin) {
		t.Errorf("got %s", got)
	}
	chronik(t, "user", "delete", name).fails(t, 2, "--yes")
	if got := chronik(t, "user", "delete", name, name, "--yes").succeeds(t); !strings.Contains(got, "1 user deleted") {
		t.Errorf("got %s", got)
	}
	chronik(t, "topic", "list").as(name, "typed once").fails(t, 1, "does not let")
	chronik(t, "user", "delete", name, "--yes").fails(t, 1, "there is no user")
}

// A wrong password for a new user changes nothing, and a long one works.
func TestStrangePasswords(t *testing.T) {
	t.Parallel()
	chronik(t, "user", "set", "strange").reads("").fails(t, 2, "standard input is empty")
	chronik(t, "user", "set", "strange", "--new-password-file", "/no/such").fails(t, 2, "/no/such")
	chronik(t, "user", "set", "strange", "--only", "MD5").fails(t, 2, "neither SCRAM-SHA-256 nor")
	ended := chronik(t, "user", "set", "strange").atTerminal(t, 100)
	ended.sees("New password")
	ended.types("on\x03")
	if status, shown := ended.ends(); status != 1 || !strings.Contains(shown, "no password was given") {
		t.Errorf("Ctrl-C: got %d, %s", status, shown)
	}
	screen := chronik(t, "user", "set", "strange").atTerminal(t, 100)
	screen.sees("New password")
	screen.types("one\r")
	screen.sees("Once more")
	screen.types("two\r")
	if status, shown := screen.ends(); status != 1 || !strings.Contains(shown, "two different passwords") {
		t.Errorf("got %d, %s", status, shown)
	}
	chronik(t, "user", "list", "strange").fails(t, 1, "there is no user")

	long := strings.Repeat("long ", 200_000)
	file := filepath.Join(t.TempDir(), "long.txt")
	if err := os.WriteFile(file, []byte(long), 0o600); err != nil {
		t.Fatal(err)
	}
	const name = "a\x1b[31mb, c=d" // a name that would colour the terminal
	if got := chronik(t, "user", "set", name).reads(long).succeeds(t); strings.Contains(got, "\x1b") {
		t.Errorf("got %q", got)
	}
	chronik(t, "topic", "list", "-s", safe, "-u", name, "--password-file", file).succeeds(t)
	if got := chronik(t, "user", "list", name).succeeds(t); strings.Contains(got, "\x1b") {
		t.Errorf("got %q", got)
	}
	chronik(t, "user", "set", strings.Repeat("n", 40_000)).reads("x").fails(t, 2, "too long")
	chronik(t, "user", "set", strings.Repeat("n", 4_000)).reads("x").fails(t, 1, "longer than 1024 bytes")
}

// One command allows all that a consumer needs, and one all that a producer needs; each is taken back by the
// same words.
func TestPermissionsByPurpose(t *testing.T) {
	t.Parallel()
	secret := joined(t, "ann")
	chronik(t, "topic", "create", "ann-orders", "ann-bills").succeeds(t)
	show := func() *call { return chronik(t, "topic", "show", "ann-orders").as("ann", secret) }
	show().fails(t, 1, `"ann-orders"`, "TOPIC_AUTHORIZATION_FAILED", "acl --help")

	got := chronik(t, "acl", "allow", "ann", "read", "ann-orders", "--group", "billing, all").succeeds(t)
	if want := "ann may read topic ann-orders, with group billing, all\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if shown := show().run(t); shown.status != 0 || !strings.Contains(shown.out, "1 partition") ||
		!strings.Contains(shown.errors, "Sizes are unknown") || !strings.Contains(shown.errors, "Not all can be shown") {
		t.Errorf("with the right to read: got %+v", shown)
	}
	got = chronik(t, "acl", "allow", "ann", "write", "ann-*", "--transaction", "tx", "--host", "127.0.0.1").succeeds(t)
	if want := "ann may write to topics ann-*, with transaction tx, from 127.0.0.1\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	chronik(t, "topic", "delete", "ann-orders", "--yes").as("ann", secret).fails(t, 1, "TOPIC_AUTHORIZATION_FAILED")
	chronik(t, "topic", "set", "ann-orders", "retention.ms=1d").as("ann", secret).fails(t, 1, "TOPIC_AUTHORIZATION_FAILED")
	chronik(t, "topic", "create", "ann-more").as("ann", secret).fails(t, 1, "TOPIC_AUTHORIZATION_FAILED")
	for _, refused := range [][]string{{"user", "list"}, {"acl", "list"}, {"acl", "allow", "ann", "admin", "--yes"}, {"quota", "list"}} {
		chronik(t, refused...).as("ann", secret).fails(t, 1, "CLUSTER_AUTHORIZATION_FAILED", "an administrator can allow it")
	}

	listed := chronik(t, "acl", "list", "ann").succeeds(t)
	for _, want := range []string{"read   topic ann-orders", "write  topics ann-*", "group billing, all", "transaction tx", "anywhere", "127.0.0.1"} {
		if !strings.Contains(listed, want) {
			t.Errorf("got %s, want %q in it", listed, want)
		}
	}
	if counts := chronik(t, "acl", "list", "--on", "ann-bills").succeeds(t); !strings.Contains(counts, "ann-*") || strings.Contains(counts, "ann-orders") {
		t.Errorf("what counts for ann-bills: %s", counts)
	}
	chronik(t, "acl", "deny", "ann", "describe", "ann-bills").succeeds(t)
	chronik(t, "topic", "show", "ann-bills").as("ann", secret).fails(t, 1, "TOPIC_AUTHORIZATION_FAILED")

	gone := chronik(t, "acl", "remove", "ann", "read", "ann-orders", "--group", "billing, all", "--yes").succeeds(t)
	if !strings.Contains(gone, "2 ACLs removed") {
		t.Errorf("got %s", gone)
	}
	chronik(t, "acl", "remove", "ann", "read", "ann-orders", "--yes").fails(t, 1, "no such ACL")
	chronik(t, "acl", "remove", "ann").fails(t, 2, "--yes")
	chronik(t, "acl", "remove", "ann", "--yes").succeeds(t)
	var left []any
	if chronik(t, "acl", "list", "ann", "--json").decodes(t, &left); len(left) != 0 {
		t.Errorf("left over: %v", left)
	}
}

// An administrator may do everything.
func TestAnAdminMayDoEverything(t *testing.T) {
	t.Parallel()
	secret := joined(t, "boss")
	if got := chronik(t, "acl", "allow", "boss", "admin", "--yes").succeeds(t); got != "boss may do everything\n" {
		t.Errorf("got %q", got)
	}
	chronik(t, "user", "list").as("boss", secret).succeeds(t)
	chronik(t, "topic", "create", "of-boss").as("boss", secret).succeeds(t)
	chronik(t, "acl", "allow", "boss", "admin", "orders").fails(t, 2, "nothing to name")
	chronik(t, "acl", "allow", "boss", "rule", "orders").fails(t, 2, "neither read, write, group or admin")
	chronik(t, "acl", "allow", "boss", "read").fails(t, 2, "read what?")
	chronik(t, "acl", "allow", "boss", "read", "a*b").fails(t, 2, "a star can only be the last")
	chronik(t, "acl", "allow", "boss", "read", "a", "--host", "example.com").fails(t, 2, "no IP address")
}

// Quotas are set for users, clients, both and addresses, and for all others.
func TestAQuotaFromBeginningToEnd(t *testing.T) {
	t.Parallel()
	set := func(want string, arguments ...string) {
		t.Helper()
		if got := chronik(t, append([]string{"quota", "set"}, arguments...)...).succeeds(t); got != want+", on each node\n" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	set("user größe: write 9.5 MiB/s, cpu 50 %", "user=größe", "--write", "10MB", "--cpu", "50%")
	set("user größe with client a=b: read 1.0 MiB/s", "client=a=b", "user=größe", "--read", "1MiB")
	set("every other address: connections 1000/s", "ip", "--connections", "1000")
	set("user größe: unlimited cpu", "user=größe", "--cpu", "unlimited")

	listed := chronik(t, "quota", "list", "user=größe").succeeds(t)
	if !strings.Contains(listed, "9.5 MiB/s") || !strings.Contains(listed, "user größe with client a=b") ||
		strings.Contains(listed, "%") || strings.Contains(listed, "address") {
		t.Errorf("got %s", listed)
	}
	if all := chronik(t, "quota", "list").succeeds(t); !strings.Contains(all, "every other address") {
		t.Errorf("got %s", all)
	}
	chronik(t, "quota", "set", "user=größe").fails(t, 2, "nothing to limit")
	chronik(t, "quota", "set", "ann", "--write", "1MB").fails(t, 2, "user=NAME")
	chronik(t, "quota", "set", "user=ann", "--write", "much").fails(t, 2, "--write", "is not a size")
	chronik(t, "quota", "set", "user=ann", "ip=10.0.0.1", "--write", "1MB").fails(t, 1, "INVALID_REQUEST")
	for _, of := range []string{"user=größe", "ip"} {
		chronik(t, "quota", "delete", of).fails(t, 2, "--yes")
		chronik(t, "quota", "delete", of, "--yes").succeeds(t)
		chronik(t, "quota", "delete", of, "--yes").fails(t, 1, "there is no quota")
	}
	chronik(t, "quota", "delete", "user=größe", "client=a=b", "--yes").succeeds(t)
}
