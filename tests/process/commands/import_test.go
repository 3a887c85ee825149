package commands

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// another starts a node without logins, to import from or into.
func another(t *testing.T) string {
	t.Helper()
	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	process, err := node.Start(bounded(t), node.Options{Binary: program, Data: filepath.Join(t.TempDir(), "data"), Address: address})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(process.Kill)
	return address
}

// contentsOf returns what read prints of a topic.
func contentsOf(t *testing.T, server, topic string) string {
	t.Helper()
	return chronik(t, "read", topic, "--json", "-s", server).succeeds(t)
}

// A topic moves to another cluster with offsets, holes, configs and groups; the command shows first what it does, goes on
// with what has come since, and leaves alone what is no copy.
func TestImportingTopics(t *testing.T) {
	t.Parallel()
	target := another(t)
	chronik(t, "topic", "create", "imported-orders", "retention.ms=30d", "-p", "2").succeeds(t)
	chronik(t, "topic", "create", "imported-empty", "cleanup.policy=compact").succeeds(t)
	produced(t, "imported-orders", 300)
	aborted(t, "imported-orders")
	committed(t, "imported-readers", "imported-orders")

	move := []string{"import", "imported-*", "--from", open, "-s", target, "--without", "acls"}
	refused := chronik(t, move...).run(t)
	if refused.status != 2 || !strings.Contains(refused.out, "imported-orders") || !strings.Contains(refused.errors, "--yes") {
		t.Errorf("got %+v, want the plan and a question", refused)
	}
	if got := chronik(t, "topic", "list", "-s", target).succeeds(t); strings.Contains(got, "imported") {
		t.Errorf("something was changed without an answer: %s", got)
	}
	var done struct {
		Topics []struct {
			Name, State string
			Records     int
			Configs     map[string]string
		}
		Groups []struct {
			Name      string
			Positions int
		}
		Open []string
	}
	chronik(t, append(move, "--yes", "--json")...).decodes(t, &done)
	if len(done.Topics) != 2 || done.Topics[1].State != "new" || done.Topics[1].Records != 306 || len(done.Open) > 0 ||
		done.Topics[1].Configs["retention.ms"] != "2592000000" || len(done.Groups) != 1 || done.Groups[0].Positions != 1 {
		t.Errorf("got %+v", done)
	}
	if got, want := contentsOf(t, target, "imported-orders"), contentsOf(t, open, "imported-orders"); got != want || strings.Count(got, "\n") != 300 {
		t.Errorf("got %.300s, want %.300s", got, want)
	}
	for topic, want := range map[string]string{"imported-orders": "2592000000 (30d 0h)", "imported-empty": "compact"} {
		if got := chronik(t, "topic", "show", topic, "-s", target).succeeds(t); !strings.Contains(got, want) || strings.Contains(got, "internal.copy") {
			t.Errorf("got %s, want %s in it", got, want)
		}
	}

	// A killed import leaves the topic read-only, and the operator can end that.
	chronik(t, "topic", "set", "imported-empty", `internal.copy={"phase":"importing"}`, "-s", target).succeeds(t)
	chronik(t, "topic", "set", "imported-empty", "--reset", "internal.copy", "-s", target).succeeds(t)
	if got := chronik(t, "topic", "show", "imported-empty", "-s", target).succeeds(t); strings.Contains(got, "importing") {
		t.Errorf("got %s, want a writable topic", got)
	}

	produced(t, "imported-orders", 50)
	got := chronik(t, append(move, "--yes")...).succeeds(t)
	if !strings.Contains(got, "partly copied") || !strings.Contains(got, "50 offsets") {
		t.Errorf("got %s, want it to go on", got)
	}
	if got, want := contentsOf(t, target, "imported-orders"), contentsOf(t, open, "imported-orders"); got != want {
		t.Errorf("got %.300s, want %.300s", got, want)
	}
	chronik(t, "write", "imported-orders", "-s", target).reads("mine\n").succeeds(t)
	chronik(t, append(move, "--yes")...).fails(t, 1, `"imported-orders"`, "no copy", "--except")
	chronik(t, append(move, "--yes", "--except", "imported-orders")...).succeeds(t)
}

// aborted writes records whose transaction is rolled back.
func aborted(t *testing.T, topic string) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(open), kgo.TransactionalID(topic), kgo.DefaultProduceTopic(topic))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	records := make([]*kgo.Record, 5)
	for i := range records {
		records[i] = &kgo.Record{Key: []byte("same"), Value: []byte("rolled back")}
	}
	if err := client.ProduceSync(bounded(t), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if err := client.EndTransaction(bounded(t), kgo.TryAbort); err != nil {
		t.Fatal(err)
	}
}

// Permissions come along, and each cluster has its own login.
func TestImportingBetweenLogins(t *testing.T) {
	t.Parallel()
	source := another(t)
	chronik(t, "topic", "create", "login-orders", "-s", source).succeeds(t)
	chronik(t, "write", "login-orders", "-s", source).reads("one\ntwo\n").succeeds(t)

	into := func(user, secret string) *call {
		return chronik(t, "import", "login-orders", "--from", source, "--yes").as(user, secret)
	}
	into("nobody", "wrong").fails(t, 1, "does not let")
	into(admin, password).succeeds(t)
	if got := contentsOf(t, open, "login-orders"); strings.Count(got, "\n") != 2 {
		t.Errorf("got %s", got)
	}
	// The other way round the source wants the login.
	target := another(t)
	back := []string{"import", "login-orders", "-s", target, "--from", safe, "--from-user", admin, "--yes"}
	chronik(t, back...).with("CHRONIK_FROM_PASSWORD="+password).fails(t, 1, "the source has ACLs", "--without acls")
	if got := chronik(t, "topic", "list", "-s", target).succeeds(t); strings.Contains(got, "login-orders") {
		t.Errorf("a protected topic is in an open cluster: %s", got)
	}
	chronik(t, append(back, "--without", "acls")...).with("CHRONIK_FROM_PASSWORD=" + password).succeeds(t)
	chronik(t, "import", "login-orders", "-s", target, "--from", safe, "--from-user", "x", "--yes").
		with("CHRONIK_FROM_PASSWORD=wrong").fails(t, 1, "does not let")
}

// What cannot be done is told before anything is changed.
func TestImportsThatCannotBe(t *testing.T) {
	t.Parallel()
	chronik(t, "import").fails(t, 2, "--from HOST:PORT")
	chronik(t, "import", "--from", open).fails(t, 2, "the cluster that the copy would go to")
	chronik(t, "import", "--from", nowhere).fails(t, 1, "--from says where to ask")
	target := another(t)
	chronik(t, "import", "no-such-topic", "--from", open, "-s", target).fails(t, 1, "no-such-topic")
	chronik(t, "import", "__consumer_offsets", "--from", open, "-s", target).fails(t, 2, "of the cluster itself")
	chronik(t, "import", "--from", open, "-s", target, "--without", "users").fails(t, 2, "--without")
}
