package commands

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// composeFile gives each $name in the environments of its containers a free address.
type composeFile struct {
	t         *testing.T
	addresses map[string]string
}

func (f composeFile) address(name string) string {
	if f.addresses[name] == "" {
		address, err := node.FreeAddress()
		if err != nil {
			f.t.Fatal(err)
		}
		f.addresses[name] = address
	}
	return f.addresses[name]
}

func (f composeFile) variables(environment string) []string {
	return strings.Split(os.Expand(environment, f.address), "\n")
}

// up starts a node for each environment, which has a variable per line, and waits for their health checks.
func (f composeFile) up(flags []string, environments ...string) (nodes []*node.Process) {
	var checks [][]string
	for _, text := range environments {
		data := f.t.TempDir()
		environ := append(f.variables(text), "CHRONIK_STORAGE_WAL_FILE_BYTES=4MiB")
		process, err := node.Launch(node.Options{Binary: program, Data: data, Env: environ, Args: flags})
		if err != nil {
			f.t.Fatal(err)
		}
		f.t.Cleanup(process.Kill)
		nodes = append(nodes, process)
		checks = append(checks, append(environ, "CHRONIK_SERVER=", "CHRONIK_DATA_DIR="+data, "CHRONIK_BIND_METRICS="+process.HTTP))
	}
	for i, process := range nodes {
		if err := process.Await(bounded(f.t)); err != nil {
			f.t.Fatal(err)
		}
		eventually(f.t, "the health check", func() bool {
			return chronik(f.t, "cluster", "ready").with(checks[i]...).run(f.t).status == 0
		})
	}
	return nodes
}

// client prepares a command for a listener. The login is NAME:PASSWORD, or empty.
func (f composeFile) client(listener, login, line string) *call {
	user, secret, _ := strings.Cut(login, ":")
	return chronik(f.t, strings.Fields(line)...).reads("entry\n").
		with("CHRONIK_SERVER="+f.address(listener), "CHRONIK_USER="+user, "CHRONIK_PASSWORD="+secret)
}

func (f composeFile) expect(text string, wants ...string) {
	f.t.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) || strings.Contains(text, "hush") {
			f.t.Errorf("got %s, want %s and no secret", text, want)
		}
	}
}

func TestKafkaEnvOfOneNodeWithTwoListeners(t *testing.T) {
	f := composeFile{t, map[string]string{}}
	nodes := f.up([]string{"--kafka-env"}, `KAFKA_NODE_ID=1
KAFKA_PROCESS_ROLES=broker,controller
KAFKA_LISTENERS=PLAINTEXT://$inner,CONTROLLER://$raft,PLAINTEXT_HOST://$outer
KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://$inner,PLAINTEXT_HOST://$outer
KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
KAFKA_CONTROLLER_QUORUM_VOTERS=1@$raft
KAFKA_INTER_BROKER_LISTENER_NAME=PLAINTEXT
KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1
KAFKA_TRANSACTION_STATE_LOG_MIN_ISR=1
KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0
KAFKA_LOG_RETENTION_HOURS=-1
KAFKA_JMX_PORT=9101`)
	f.client("inner", "", "write ledger").succeeds(t)
	f.expect(f.client("outer", "", "read ledger").succeeds(t), "entry")
	configs := f.client("outer", "", "config show --node 1").succeeds(t)
	f.expect(strings.Join(strings.Fields(configs), " "), " log.retention.ms -1 ")
	f.expect(nodes[0].Log(), "KAFKA_JMX_PORT")
}

func TestKafkaEnvOfThreeNodes(t *testing.T) {
	f := composeFile{t, map[string]string{}}
	const text = `CHRONIK_KAFKA_ENV=true
KAFKA_KRAFT_CLUSTER_ID=abcdefghijklmnopqrstuv
KAFKA_CFG_NODE_ID=%d
KAFKA_CFG_PROCESS_ROLES=controller,broker
KAFKA_CFG_LISTENERS=PLAINTEXT://$kafka%[1]d,CONTROLLER://$raft%[1]d
KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@$raft0,1@$raft1,2@$raft2
KAFKA_CFG_DEFAULT_REPLICATION_FACTOR=3
KAFKA_CFG_MIN_INSYNC_REPLICAS=2`
	f.up(nil, fmt.Sprintf(text, 0), fmt.Sprintf(text, 1), fmt.Sprintf(text, 2))
	f.client("kafka0", "", "write ledger").succeeds(t)
	for _, listener := range []string{"kafka1", "kafka2"} {
		eventually(t, "the record at "+listener, func() bool {
			return strings.Contains(f.client(listener, "", "read ledger").run(t).out, "entry")
		})
	}
}

func TestKafkaEnvWithSASL(t *testing.T) {
	f := composeFile{t, map[string]string{}}
	const module = "_PLAIN_SASL_JAAS_CONFIG=org.apache.kafka.common.security.plain.PlainLoginModule required "
	nodes := f.up(nil, `CHRONIK_KAFKA_ENV=true
KAFKA_LISTENERS=INNER://$inner,OUTER://$outer
KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=INNER:SASL_PLAINTEXT,OUTER:SASL_PLAINTEXT
KAFKA_SASL_ENABLED_MECHANISMS=PLAIN
KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN
KAFKA_LISTENER_NAME_INNER`+module+`username="admin" password="hush" user_admin="hush";
KAFKA_LISTENER_NAME_OUTER`+module+`user_Ann="hush, too" user_bob="hush3";
KAFKA_AUTHORIZER_CLASS_NAME=org.apache.kafka.metadata.authorizer.StandardAuthorizer
KAFKA_SUPER_USERS=User:admin;User:Ann`)
	const plain = " --mechanism PLAIN"
	f.client("inner", "admin:hush", "write ledger"+plain).succeeds(t)
	f.expect(f.client("outer", "Ann:hush, too", "read ledger"+plain).succeeds(t), "entry")
	f.client("outer", "bob:hush3", "topic list"+plain).succeeds(t)
	for login, flags := range map[string]string{"": "", "bob:hush3": plain, "Ann:wrong": plain, "admin:hush": plain} {
		if f.client("outer", login, "write ledger"+flags).run(t).status == 0 {
			t.Errorf("the login %q can write", login)
		}
	}
	f.expect(nodes[0].Log(), "KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL")
}

func TestListenerUsersLogInOverHTTP(t *testing.T) {
	f := composeFile{t, map[string]string{}}
	address := f.up(nil, `CHRONIK_ADMIN_REQUIRE_LOGIN=true
CHRONIK_LISTENERS_CLIENTS_BIND=$kafka
CHRONIK_LISTENERS_CLIENTS_SASL=SCRAM-SHA-512
CHRONIK_LISTENERS_CLIENTS_USERS=ann:hush`)[0].HTTP
	for secret, want := range map[string]int{"hush": http.StatusOK, "wrong": http.StatusUnauthorized} {
		check := func(response *http.Response, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			page, err := io.ReadAll(response.Body)
			if err != nil || response.StatusCode != want || strings.Contains(string(page), "Nobody has a password") ||
				want == http.StatusOK && response.Request.URL.Path == "/login" {
				t.Errorf("%s: got %s, %v, want %d: %s", response.Request.URL, response.Status, err, want, page)
			}
		}
		jar, _ := cookiejar.New(nil) // It never fails.
		browser := http.Client{Jar: jar}
		check(browser.Get("http://ann:" + secret + "@" + address + "/admin/log"))
		check(browser.PostForm("http://"+address+"/login", url.Values{"user": {"ann"}, "password": {secret}}))
	}
}

func TestKafkaEnvIsAppliedOrNamed(t *testing.T) {
	f := composeFile{t, map[string]string{}}
	nodes := f.up(nil, "CHRONIK_KAFKA_ENV=false\nCHRONIK_BIND=$kafka\nKAFKA_LOG_RETENTION_HOURS=-1\nKAFKA_LISTENERS=SASL_PLAINTEXT://$kafka")
	f.expect(nodes[0].Log(), "NOT applied", "KAFKA_LISTENERS, KAFKA_LOG_RETENTION_HOURS")

	command := func(line string) *call {
		return f.client("kafka", "", line+" --kafka-env").with("KAFKA_LOG_DIRS="+t.TempDir(),
			"KAFKA_LISTENERS=PLAINTEXT://"+f.address("other"), "CHRONIK_BIND_METRICS=off")
	}
	f.expect(command("config check").succeeds(t), "the environment can be used")
	f.expect(command("config show").succeeds(t), "environment KAFKA_LOG_DIRS")
	for _, line := range []string{"start", "config check", "config show"} {
		command(line).with("KAFKA_LOG_CLEANUP_POLICY=compact").fails(t, 2, "KAFKA_LOG_CLEANUP_POLICY")
	}
}
