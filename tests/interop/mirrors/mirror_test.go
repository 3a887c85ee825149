package mirrors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/kafka"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var (
	program string
	python  = os.Getenv("CHRONIK_PYTHON")
)

func TestMain(m *testing.M) {
	if os.Getenv(franzVariable) != "" {
		runFranz(os.Args[1], os.Args[2], os.Args[3], os.Args[4:])
	}
	if python == "" {
		fmt.Println("make mirrors runs these tests, which need Java, Maven and confluent-kafka for Python")
		os.Exit(0)
	}
	os.Exit(node.Main(&program, m.Run))
}

// bounded returns a context that ends with the test, or when a step counts as hung.
func bounded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	t.Cleanup(cancel)
	return ctx
}

// until calls ask until it returns nil, and fails the test if that hangs or the error is lab.Permanent.
func until(t *testing.T, what string, ask func(context.Context) error) {
	t.Helper()
	if err := lab.Poll(t.Context(), node.Deadline, ask); err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

// pair is a Kafka and its standby.
type pair struct {
	t               *testing.T
	source, standby side
	cluster         *lab.Cluster
}

// follow starts a standby, and returns when it is current.
func follow(source side, nodes int) *pair {
	t := source.t
	t.Helper()
	cluster := lab.New(t, lab.Options{
		Binary: program, Nodes: nodes, Warnings: expectedWarnings,
		Env: []string{"CHRONIK_ACCESS_ACLS=true", "CHRONIK_ACCESS_SUPER_USERS=User:ANONYMOUS", "CHRONIK_ADMIN_REQUIRE_LOGIN=false"},
	})
	cluster.StartAll()
	p := &pair{t, source, newSide(t, cluster.Node(1).Kafka), cluster}
	p.run("mirror", "add", "old", "--from", source.address, "--yes")
	p.awaitSame()
	return p
}

// expectedWarnings are what the nodes may log.
var expectedWarnings = []string{`^logins are on, but `}

// run runs a command against the standby, which has to succeed.
func (p *pair) run(arguments ...string) string {
	p.t.Helper()
	output, err := p.cluster.Node(1).Command(arguments...)
	if err != nil {
		p.t.Fatalf("%s: %v\n%s", strings.Join(arguments, " "), err, output)
	}
	return output
}

// awaitSame returns when the standby has the partitions, log starts, configs and ACLs of the source, and the offsets
// of a group that does not move.
func (p *pair) awaitSame() {
	p.t.Helper()
	p.run("mirror", "status", "--wait", node.Deadline.String())
	until(p.t, "the standby's metadata", func(ctx context.Context) error {
		got, err := p.standby.describe(ctx)
		want, err2 := p.source.describe(ctx)
		return cmp.Or(err, err2, equal(got, want))
	})
	until(p.t, "the standby's offsets of groups", func(ctx context.Context) error { return p.compareCommits(ctx, "audit") })
}

func (p *pair) compareCommits(ctx context.Context, groups ...string) error {
	got, err := p.standby.commits(ctx, groups...)
	want, err2 := p.source.commits(ctx, groups...)
	return cmp.Or(err, err2, equal(got, want))
}

// checkOpenTransaction checks that the standby copies beyond an open transaction, and holds its consumers back.
func (p *pair) checkOpenTransaction() {
	p.t.Helper()
	until(p.t, "the copy of an open transaction", func(context.Context) error {
		stable, ends := p.source.stable(payments), p.source.ends(payments)
		if equal(stable, ends) == nil {
			return lab.Permanent(errors.New("the source has none"))
		}
		return cmp.Or(equal(p.standby.ends(payments), ends), equal(p.standby.stable(payments), stable))
	})
}

func (p *pair) checkReadOnly() {
	p.t.Helper()
	err := kafka.Connect(p.t, p.standby.address).ProduceSync(bounded(p.t), records(trimmed)[0]).FirstErr()
	if !errors.Is(err, kerr.PolicyViolation) {
		p.t.Fatalf("a write to the standby: got %v, want %v", err, kerr.PolicyViolation)
	}
}

// promote promotes the standby, and checks at once that it has each committed record of the source at its offset,
// and no other. Of the compacted topic, which each side cleans by itself, it compares the last record of each key.
func (p *pair) promote(topics ...string) {
	p.t.Helper()
	p.run("mirror", "promote", "old", "--yes", "--timeout", node.Deadline.String())
	topics = append(topics, payments, trimmed, late)
	want := p.source.read(topics...)
	if err := cmp.Or(equal(p.standby.ends(topics...), p.source.ends(topics...)), equal(p.standby.read(topics...), want),
		equal(latest(p.standby.read(state)), latest(p.source.read(state)))); err != nil {
		p.t.Fatalf("the records of the standby: %v", err)
	}
	p.t.Logf("%d records are at their offsets; mirror verify: %s", len(want), p.run("mirror", "verify", "old"))
}

// checkLateWrite checks that the standby reports a producer that has stayed with Kafka.
func (p *pair) checkLateWrite() {
	p.t.Helper()
	const report = "a producer has written to topic " + late + " at the source"
	if output, _ := p.cluster.Node(1).Command("cluster", "status"); strings.Contains(output, "a producer has written") {
		p.t.Fatalf("a write is reported before there was one:\n%s", output)
	}
	p.source.write(late, kgo.NoCompression())
	until(p.t, "the report of a write to the source", func(context.Context) error {
		// The command fails when the cluster has a problem.
		if output, err := p.cluster.Node(1).Command("cluster", "status"); !strings.Contains(output, report) {
			return fmt.Errorf("cluster status ends with %v, and prints:\n%s", err, output)
		}
		return nil
	})
}
