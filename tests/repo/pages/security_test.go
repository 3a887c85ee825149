package pages

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// newSecuredCluster follows the first section of security.md.
func newSecuredCluster(t *testing.T) *operator {
	o := newOperator(t)
	o.followAll(o.steps("Start a secured cluster"))
	o.asAdmin("topic create orders invoices")
	o.run(laptop, "seq 10 | chronik-server write orders -F cluster/admin-librdkafka.properties")
	return o
}

func TestStartASecuredCluster(t *testing.T) {
	t.Parallel()
	o := newSecuredCluster(t)
	if steps := o.steps("Start a secured cluster"); len(steps) > 5 {
		t.Errorf("a new cluster takes %d commands, want 5 at most", len(steps))
	}
	o.followAll(o.steps("Let an application in"))
	o.checkApplication()
	o.checkClosed("9092")

	o.followAll(o.steps("Renew and revoke certificates"))
	for _, step := range []string{"add", "switch", "finish"} {
		o.run(laptop, "chronik-server cert replace-ca "+step+" --dir cluster/certs && sh cluster/deploy.sh")
		o.awaitCertificates()
	}
	if o.asAdmin("cluster status --wait 60s"); o.restarts > 0 {
		t.Errorf("got %d restarts for new certificates", o.restarts)
	}

	o.checkRevocation()

	o.run("node-1", "echo '# mine' >> /etc/chronik/chronik.toml")
	o.prints("! sh cluster/deploy.sh", "has been edited")
	o.run("node-1", "rm /etc/chronik/installed.toml")
	o.prints("! sh cluster/deploy.sh", "has the data of a cluster")
	o.run("node-1", "grep '# mine' /etc/chronik/chronik.toml")
}

// checkRevocation shuts out a node by its certificate, and lets it back in with a new key.
func (o *operator) checkRevocation() {
	o.run(laptop, "chronik-server cert revoke node-3.example --dir cluster/certs")
	o.prints("! sh cluster/deploy.sh node-1 node-4", "node-4 is not in nodes.txt")
	o.run(laptop, "sh cluster/deploy.sh node-1 node-2")
	o.run("node-3", "systemctl restart chronik")
	o.run(laptop, "until chronik-server cluster status --server node-1.example:9092 -F cluster/admin.properties 2>&1 | "+
		"grep revoked; do sleep 0.1; done")
	o.run(laptop, "rm cluster/certs/node-3.example.{pem,key} && chronik-server init node-{1,2,3}.example")
	o.run(laptop, "chronik-server cert node --dir cluster/certs --also 127.0.0.1 node-3.example && sh cluster/deploy.sh")
	o.asAdmin("cluster status --wait 60s")
	o.run("node-3", "test -s /etc/chronik/node.key.~1~")
}

// awaitCertificates waits until each node serves the certificate in its file, which takes up to a second.
func (o *operator) awaitCertificates() {
	for id := 1; id <= 3; id++ {
		o.run(laptop, fmt.Sprintf("until openssl s_client -connect node-%d.example:9092 </dev/null 2>/dev/null | "+
			"openssl x509 | cmp -s - cluster/node-%[1]d/node.pem; do sleep 0.1; done", id))
	}
}

// checkApplication acts as the user billing, with the properties that the page describes.
func (o *operator) checkApplication() {
	o.run(laptop, `sed "s/=admin/=billing/; s/password=.*/password=$(cat billing.password)/" `+
		"cluster/admin-librdkafka.properties > billing.properties")
	o.prints("chronik-server read orders --group billing -F billing.properties | wc -l", "10")
	o.prints("echo paid | chronik-server write invoices -F billing.properties", "1 record written")
	o.prints("! echo x | chronik-server write orders -F billing.properties", "AUTHORIZATION_FAILED")
}

// checkClosed tries each node without credentials, and checks its configuration on its machine.
func (o *operator) checkClosed(kafkaPort string) {
	password := strings.TrimSpace(o.run(laptop, "cat cluster/admin.password"))
	for id := 1; id <= 3; id++ {
		name := fmt.Sprint("node-", id)
		own := strings.NewReplacer("node-1", name, ":9092", ":"+kafkaPort)
		for _, s := range o.steps("See that anonymous clients are refused") {
			s.text = own.Replace(s.text)
			o.follow(s) // Numbers may differ in what it prints.
		}
		o.run(name, "chronik-server config check --production")
		o.run(name, "CHRONIK_PASSWORD="+password+" chronik-server cluster status --user admin --wait 60s")
		o.run(name, `test ! -e /etc/chronik/ca.key && test -z "$(find /etc/chronik -type f -perm /o=rwx)"`)
	}
}

// TestSecureARunningCluster follows the page while producers and a consumer group keep running.
func TestSecureARunningCluster(t *testing.T) {
	t.Parallel()
	o := newOperator(t)
	for id := 1; id <= 3; id++ {
		name := fmt.Sprint("node-", id)
		o.write(name, configFile, fileOfOpenNode(name))
		o.run(name, "systemctl start chronik")
	}
	o.run("node-1", "chronik-server cluster status --wait 60s")
	o.run("node-1", "chronik-server topic create orders invoices && seq 10 | chronik-server write orders")
	o.run("node-1", fmt.Sprint("chronik-server topic create load --partitions ", loadPartitions))
	app := newApplication(o)
	o.whileDown = app.awaitProgress

	steps := o.steps("Secure a running cluster")
	finish := slices.IndexFunc(steps, func(s step) bool { return strings.HasSuffix(s.text, "--finish") })
	o.followAll(steps[:finish-1])
	if o.run(laptop, "! sh cluster/deploy.sh --finish"); o.restarts > 0 {
		t.Fatal("the second restart has begun before the first")
	}
	o.followAll(steps[finish-1 : finish])
	o.run(laptop, "sh cluster/deploy.sh")
	o.prints("! sh cluster/deploy.sh --finish", "still use the open listener")

	o.followAll(o.steps("Let an application in"))
	o.asAdmin("acl allow billing write load")
	o.asAdmin("acl allow billing read load --group load")
	app.moveTo(o.file("billing.password"))
	o.run(laptop, "while chronik-server client list -F cluster/admin.properties | grep ' kafka '; do sleep 0.1; done")
	o.followAll(steps[finish:])
	o.run(laptop, "sh cluster/deploy.sh --finish && rm cluster/*/finish && sh cluster/deploy.sh")
	if o.restarts != 6 {
		t.Errorf("got %d restarts, want two for each node", o.restarts)
	}

	app.stopAndVerify()
	o.checkApplication()
	o.checkClosed("9093")
	o.prints("! chronik-server topic list --server node-1.example:9092", "nothing listens")
	o.run("node-2", "grep \"rack = 'node-2'\" /etc/chronik/chronik.toml && grep 'our node' /etc/chronik/chronik.toml.~1~")
}

// TestGoToProduction runs the commands and settings of production.md on a secured cluster.
func TestGoToProduction(t *testing.T) {
	t.Parallel()
	o := newSecuredCluster(t)
	text := o.open("production.md")
	for id := 1; id <= 3; id++ {
		o.edit(o.file(fmt.Sprintf("cluster/node-%d/chronik.toml", id)), func(file string) string { return block(text, "toml") + file })
	}
	if o.run(laptop, "sh cluster/deploy.sh"); o.restarts != 3 {
		t.Errorf("got %d restarts, want one for each node", o.restarts)
	}
	o.prints("chronik-server config get log.retention_time -F cluster/admin.properties", "1d")
	o.asAdmin("topic list")

	smaller := strings.NewReplacer("--partitions 48", "--partitions 3", "--rate 102400", "--rate 100", "--for 20m", "--for 1s", "120GiB", "1MiB")
	bench := smaller.Replace(block(text, "sh"))
	o.prints(bench, "P99")
	o.machines["node-3"].process.Kill()
	o.run("node-3", "mv /var/lib/chronik /var/lib/chronik.old")
	o.run("node-3", "systemctl start chronik")
	o.asAdmin("cluster status --wait 60s")
	o.prints("chronik-server read orders -F cluster/admin.properties | wc -l", "10")
}

// TestATrialRunsFromItsFolder runs the commands that init prints for nodes on one machine.
func TestATrialRunsFromItsFolder(t *testing.T) {
	t.Parallel()
	for _, count := range []int{1, 3} {
		o := newOperator(t)
		printed := o.run(laptop, "chronik-server init --in-place --dir 'our trial é'"+strings.Repeat(" localhost", count))
		var ports []string
		for i := range count {
			m := o.machines[fmt.Sprint("node-", i+1)]
			for port, address := range map[int]string{9092: m.kafka, 5001: m.raft, 10001: m.http} {
				ports = append(ports, fmt.Sprint(":", port+i), address[strings.LastIndex(address, ":"):])
			}
		}
		started := regexp.MustCompile(`(?m)start --config '(.*)' &$`).FindAllStringSubmatch(printed, -1)
		for i, command := range started {
			m := o.machines[fmt.Sprint("node-", i+1)]
			o.edit(o.file(command[1]), strings.NewReplacer(ports...).Replace)
			file := o.here(m, configFile)
			if err := errors.Join(os.Remove(file), os.Symlink(o.file(command[1]), file), o.start(m)); err != nil {
				t.Fatal(err)
			}
		}
		o.edit(o.file("our trial é/admin.properties"), strings.NewReplacer(ports...).Replace)
		lines := strings.Split(strings.TrimSpace(printed), "\n")
		if o.prints(lines[len(lines)-1], "healthy"); len(started) != count {
			t.Errorf("got %s, want the commands for %d nodes", printed, count)
		}
	}
}

// block returns the first code block of a kind.
func block(text, kind string) string {
	return regexp.MustCompile("(?s)```" + kind + "\n(.*?)```").FindStringSubmatch(text)[1]
}
