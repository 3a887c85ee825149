package manual

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// The broker is killed while the connector has a transaction open, and each row has to arrive once.
func TestDebeziumIsExactlyOnceThroughAKill(t *testing.T) {
	t.Parallel()
	const topic = "shop.public.customers"
	b := startBroker(t, freeAddress(t))
	port, rest := startPostgres(b.shell), freeAddress(t)
	installConnect(b.shell)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("Connect's log:\n%s", tail(readFile(filepath.Join(b.dir, "connect.log"))))
		}
	})
	b.follow(b.recipe("integrations.md", "Capture changes of PostgreSQL with Connect and Debezium",
		"localhost:8083", rest, "5432", port))
	connect, output := b.jobs[len(b.jobs)-1], b.newReader(topic)
	want := []string{`{"id":1,"name":"ann"}`}
	insert := func() {
		const rows = 1000
		b.run(fmt.Sprintf(`psql -h localhost -p %s -U postgres shop `+
			`-c "INSERT INTO customers (name) SELECT 'bob' FROM generate_series(1, %d)"`, port, rows))
		for range rows {
			want = append(want, fmt.Sprintf(`{"id":%d,"name":"bob"}`, len(want)+1))
		}
	}

	b.killInTransaction(connect, topic, insert)
	connect.signal(syscall.SIGCONT)
	b.launch()
	// On a slow machine the outage can outlast the task's timeouts. The page says to restart it then.
	b.start("while sleep 3; do curl -sS -X POST 'http://" + rest +
		"/connectors/shop/restart?includeTasks=true&onlyFailed=true'; done")
	insert()
	output.awaitValues(want)
	insert() // The topic has one partition, so a duplicate would stand before the last of these rows.
	output.awaitValues(want)
	output.expectExactlyOnce(want)
}

// startPostgres starts a server with the database shop, sets PGPASSWORD for the shell, and returns the port.
func startPostgres(s *shell) string {
	s.t.Helper()
	_, port, _ := strings.Cut(freeAddress(s.t), ":")
	s.env = append(s.env, "PGPASSWORD="+rand.Text())
	// PostgreSQL refuses to run as root. In a user namespace the same account has another id.
	unprivileged := ""
	if os.Geteuid() == 0 {
		unprivileged = "unshare --map-user=65534 --map-group=65534 "
	}
	s.run(`echo "$PGPASSWORD" >password && ` + unprivileged +
		"initdb --no-sync --username postgres --auth scram-sha-256 --pwfile password database")
	s.jobs = append(s.jobs, s.start(unprivileged+"postgres -D database -h 127.0.0.1 -k '' -c wal_level=logical -p "+port))
	s.run("until pg_isready -h localhost -p " + port + "; do sleep 0.1; done")
	s.run("createdb -h localhost -U postgres shop -p " + port)
	return port
}

// installConnect provides the connect-distributed.sh of Kafka's download, with the classes from Maven Central.
func installConnect(s *shell) {
	s.t.Helper()
	pom, err := filepath.Abs("testdata/connect/pom.xml")
	if err != nil {
		s.t.Fatal(err)
	}
	s.run(fmt.Sprintf("mvn -q -f %q dependency:copy-dependencies -DoutputDirectory=%q", pom, s.dir+"/libs"))
	s.save(map[string]string{"connect-distributed.sh": "#!/bin/sh\n" +
		`exec java -Xmx1g -cp 'libs/*' org.apache.kafka.connect.cli.ConnectDistributed "$@"` + "\n"})
	s.env = append(s.env, "PATH="+s.dir+":"+filepath.Dir(server)+":"+os.Getenv("PATH"))
}
