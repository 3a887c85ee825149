package released

import (
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/tests/harness/authority"
)

const (
	// connectionLimit is limits.connections of singleNodeSettings.
	connectionLimit = 100

	bucketSettings = `
remote = { url = "$DIR/bucket", lag = "1ms", backup_interval = "unlimited" }
access = { acls = true, super_users = "User:ANONYMOUS", first_user = "admin:password-for-tests" }
`
	singleNodeSettings = bucketSettings + `
rack = "east"
limits.connections = 100
admin = { api_key = "` + apiKey + `", pprof = true, faults = true }

[[listeners]]
name = "secure"
bind = "$A_SECURE"
tls = { cert = "$DIR/server.pem", key = "$DIR/server.key" }
sasl = ["SCRAM-SHA-512"]
`
)

// settled matches the status of a cluster in which nothing is under way.
var settled = []string{`"problems":\[\]`, `"unsettled":\[\]`}

// playSingleNode uses every feature of one node, and then moves its data to a second one.
func playSingleNode(s *scenario) {
	issuer := authority.New(s.t, "tests")
	issuer.Issue(authority.Wish{Hosts: []string{"127.0.0.1"}}).Write(s.t, s.variables["DIR"], "server")
	authority.File(s.t, s.variables["DIR"], "ca.pem", issuer.PEM())
	authority.File(s.t, s.variables["DIR"], "password", []byte("password-for-tests\n"))
	s.must(os.Mkdir(s.expand("$DIR/bucket"), 0o755))
	first := s.start("A", singleNodeSettings)

	s.run("backup") // A node with a bucket is healthy only once there is a backup.
	playTopics(s)
	playGroups(s)
	playAccess(s)
	playTools(s)
	playRoutes(s)
	playBackups(s)
	playFaults(s)
	playRequestFaults(s)
	playTransactions(s)
	playMetrics(s)

	s.start("B", bucketSettings+"admin.require_login = false\n")
	playMove(s, first)

	s.target = first
	playDeletions(s)
}

func playTopics(s *scenario) {
	s.run("topic create orders retention.ms=7d --partitions 2 --copies 1 --json")
	s.run("topic create orders --if-missing --json")
	s.run("topic create orders")
	s.run("topic create archive remote.storage.enable=true --json")
	s.run("topic create scratch remote.backup.enable=false") // So the reports of backups have an uncovered topic.
	s.run("write scratch", "one")
	s.run("topic set orders retention.ms=8d --partitions 3 --json")
	yesterday := time.Now().Add(-24 * time.Hour).Format(time.RFC3339) // write refuses a record that has expired.
	s.run("write orders --json",
		`{"partition":0,"key":"a","value":"text","time":"`+yesterday+`","headers":[{"key":"from","value":"shop"}]}`,
		`{"partition":0,"key_base64":"/w==","value_base64":"/w==","headers":[{"key_base64":"/w==","value_base64":"/w=="}]}`,
		`{"partition":0,"key":"a","value":null}`, `{"partition":1,"value":"b"}`, `{"partition":2,"value":"c"}`)
	s.run("write archive", "one", "two")
	awaitUpload(s, "archive")
	s.run("read orders --json")
	s.run("read missing")
	s.run("read orders --from never")
}

func playGroups(s *scenario) {
	s.run("group seek idle --topic orders --to start --yes --json")
	s.run("group seek idle --to +1 --yes --json")
	s.run("group seek idle")
	s.run("group seek billing --topic orders --to start --yes")
	joinGroup(s, "billing", "orders")
	s.run("group list --json")
	s.run("group show billing --json")
	s.run("group show missing")
	s.run("group config billing consumer.session.timeout.ms=1m --json")
	s.run("group delete billing --yes")
	s.run("topic list --configs --rate --json")
	s.run("topic show orders archive --all --json")
	s.run("topic show missing")
}

func playAccess(s *scenario) {
	s.run("user set ann --new-password-file $DIR/password --json")
	s.run("user list --json")
	s.run("acl allow ann read orders --group billing --json")
	s.run("acl deny ann write orders --json")
	s.run("acl list --json")
	s.run("role add payments ann --json")
	s.run("role list --json")
	s.run("acl explain ann read orders --json")
	s.run("quota set user=ann --write 10MB --read 10MB --cpu 50 --changes 10 --json")
	s.run("quota list --json")
	const asAnn = " --server $A_SECURE --tls --ca $DIR/ca.pem --user ann --password-file $DIR/password"
	s.run("topic list" + asAnn)
	s.run("topic create forbidden" + asAnn)
}

func playTools(s *scenario) {
	s.call("GET /admin/events?kind=node-started", "", `"kind":"node-started"`)
	s.run("cluster events --kind node-started --json")
	s.run("client list --json")
	connectAs(s, "first")
	s.run("client kill --client-id first --json")
	connectAs(s, "second")
	s.call("POST /admin/clients/kill", `{"client_id":"second"}`)
	s.run("config check $A_CONFIG --production --json")
	s.run("config show --json")
	s.run("config show --node 1 --json")
	s.run("config check $A_CONFIG --json")
	s.run("config get --json")
	s.run("config set log.retention_time 8d --json")
	s.run("config unset log.retention_time --yes --json")
	s.call("GET /admin/settings", "")
	s.call("GET /admin/settings/expiring", "")
	s.call("POST /admin/settings", `{"key":"log.retention_time","value":"8d","dry_run":true}`)
	s.run("ping --json")
	s.run("bench --most 16KiB --for 3m --warm-up 0s --partitions 1 --json")
	s.run("debug bundle --cpu 0s --json")
	s.run("tree")
}

func playRoutes(s *scenario) {
	s.call("GET /admin/status", "", settled...)
	for _, request := range []string{
		"GET /", "GET /healthz", "GET /readyz", "GET /readyz?exclude=disk", "GET /admin/health", "GET /admin/clients",
		"GET /admin/log", "GET /debug/pprof/", "GET /debug/pprof/cmdline", "GET /debug/pprof/symbol",
		"GET /debug/pprof/profile?seconds=1", "GET /debug/pprof/trace?seconds=0.01", "GET /admin/config",
		"GET /admin/can-stop",
	} {
		s.call(request, "")
	}
	s.situation = withoutKey
	for _, request := range []string{"GET /admin/health", "GET /admin/clients", "GET /admin/log", "POST /admin/rebalance"} {
		s.call(request, "")
	}
	s.situation = ""
}

func playBackups(s *scenario) {
	s.run("backup --json")
	s.run("backup --list --json")
	s.job("POST /admin/backup", "")
	s.job("GET /admin/backups", "")
	s.job("POST /admin/restore", `{}`)
	s.run("backup list --json")
	s.run("backup verify --json")
	s.run("backup orphans --json")
	s.job("POST /admin/backups/verify", "")
	s.job("GET /admin/orphans", "")
	s.job("POST /admin/orphans/remove", `{}`)
	s.job("POST /admin/orphans/remove", `{"digest":"outdated"}`)
	s.job("POST /admin/restore/topics", `{"topics":["archive"],"as":"copy","dry_run":true}`)
	s.run("restore --topic archive --as copy --yes --json")
	s.run("backup") // Otherwise a later restore would report the copy only if it is uploaded by then.
}

// playFaults makes one actor fail and then stall, so that the tree has all its optional keys.
func playFaults(s *scenario) {
	// These internal names may change, so they stay out of the records.
	s.variables["ACTOR"], s.variables["MESSAGE"] = "**/exporter", "exporter.Locate"
	s.run("fault add $ACTOR --message $MESSAGE")
	s.until(func() error { return provoke(s, `"restarts"`) })
	s.run("fault list")
	s.run("fault clear")
	s.call("POST /admin/faults", `{"path":"$ACTOR","message":"$MESSAGE","do":"stall"}`)
	s.until(func() error { return provoke(s, `"held_ms"`) })
	s.call("GET /admin/tree", "", `"holding"`, `"held_ms"`, `"restarts"`, `"last_failure_at"`)
	s.run("tree --json")
	s.run("fault list --json")
	s.call("DELETE /admin/faults", "")
	s.call("POST /admin/faults", `{"path":"none","message":"none","nth":2,"one_in":2,"seed":2,"times":2,`+
		`"point":"middle","step":2,"do":"stall","for_ms":2}`)
	s.call("POST /admin/faults", `{"unknown":1}`)
	s.call("GET /admin/faults", "")
	s.call("POST /admin/clock", `{"jump_ms":1}`)
	s.run("fault clock --by=1ms")
	s.run("fault clock --by=1ms --json")
	s.run("fault add none --json")
	s.run("fault clear --json")
}

func playRequestFaults(s *scenario) {
	s.variables["name"] = "moved"
	s.run("fault request add delay CreateTopics --for 1ms --name slow --json")
	s.run("fault request check slow")
	s.run("topic create orders")
	s.run("fault request check slow --json")
	s.call("POST /admin/faults/requests",
		`{"name":"moved","action":"fail","api":"Produce","topic":"orders","partition":0,"code":"NOT_LEADER_OR_FOLLOWER"}`)
	s.call("POST /admin/faults/requests", `{"action":"fail","api":"Produce"}`)
	s.call("GET /admin/faults/requests", "")
	s.run("fault request list --json")
	s.call("DELETE /admin/faults/requests/{name}", "")
	s.run("fault request remove slow --json")
	s.run("fault request clear --json")
	s.call("DELETE /admin/faults/requests", "")
}

func playTransactions(s *scenario) {
	beginTransaction(s, "stuck", "orders")
	s.run("transaction list --json")
	s.run("transaction show stuck --json")
	s.run("transaction show missing")
	s.run("transaction abort stuck --yes --json")
}

// playMetrics causes the events without which some metrics have no series.
func playMetrics(s *scenario) {
	commitTransaction(s, "orders")
	pushTelemetry(s)

	backups := filepath.Join(s.variables["DIR"], "bucket")
	s.must(os.Rename(backups, backups+".away"))
	writeFile(s.t, backups, nil)
	s.situation = "the bucket is gone"
	s.run("backup")
	s.situation = ""
	s.must(os.Remove(backups))
	s.must(os.Rename(backups+".away", backups))

	defer exceedConnections(s)()
	s.scrape("/metrics", awaitedMetrics(s.t, "node")...)
	s.scrape("/metrics/kafka", "kafka_consumergroup_lag", "kafka_consumergroup_lag_seconds", "kafka_consumergroup_lag_sum")
}

// playMove restores the backup of the first node on the target, and imports a topic that is not in the backup.
func playMove(s *scenario, first *testNode) {
	s.must(syscall.Kill(first.PID(), syscall.SIGSTOP)) // A restore is for a cluster that is lost.
	s.job("POST /admin/restore", `{"from":"$DIR/bucket","dry_run":true}`)
	s.run("restore --from $DIR/bucket --yes --json")
	s.must(syscall.Kill(first.PID(), syscall.SIGCONT))
	s.run("topic create late retention.ms=7d --server $A_KAFKA")
	s.run("write late --server $A_KAFKA", "one")
	s.run("group seek late-readers --topic late --to start --yes --server $A_KAFKA")
	s.run("import late --from $A_KAFKA --yes --json")
}

func playDeletions(s *scenario) {
	s.run("group delete idle --yes --json")
	s.run("quota delete user=ann --yes --json")
	s.run("role remove payments ann --yes --json")
	s.run("topic trim orders --before 1 --yes --json")
	s.run("acl remove ann --yes --json")
	s.run("user delete ann --yes --json")
	s.run("topic delete orders")
	s.run("topic delete orders --yes --json")
}
