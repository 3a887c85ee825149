package pages

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestSecureACluster follows the page from an open cluster with records to a secured one. All nodes are on
// 127.0.0.1 here, so their certificates name that address too.
func TestSecureACluster(t *testing.T) {
	t.Parallel()
	r := newReader(t)
	r.run("node-1", "chronik-server topic create orders invoices && seq 10 | chronik-server write orders")
	text := r.open("security.md")
	r.run("node-1", r.remoteShell()+strings.Replace(block(text, "sh"), "cert node ", "cert node --also 127.0.0.1 ", 1))

	var anonymous []step
	for _, s := range read(strings.Split(text, "\n")) {
		switch {
		case s.file != "":
			r.configureAll(s.text)
		case strings.Contains(s.text, "client.properties"):
			password := strings.TrimSpace(r.run("node-1", "cat billing.password"))
			r.write(s.machine, filepath.Join(r.machines[s.machine].root, "client.properties"),
				strings.Replace(block(text, "properties"), "PASSWORD", password, 1))
			r.follow(s)
		case s.heading == "See that anonymous clients are refused":
			anonymous = append(anonymous, s)
		default:
			r.follow(s)
		}
	}

	if len(anonymous) != 3 {
		t.Fatalf("the page tries %d ports, want 3", len(anonymous))
	}
	for name, m := range r.machines {
		for _, s := range anonymous {
			s.text = strings.NewReplacer("node-1.example:10001", m.http, "node-1", name).Replace(s.text)
			r.follow(s)
		}
	}
	const asBilling = " --command-config client.properties"
	if got := r.run("node-2", "chronik-server read orders --group billing"+asBilling); len(strings.Fields(got)) != 10 {
		t.Errorf("the application reads %q, want the 10 records of the open cluster", got)
	}
	if got := r.run("node-2", "! echo x | chronik-server write orders"+asBilling); !strings.Contains(got, "AUTHORIZATION_FAILED") {
		t.Errorf("a write without an ACL: got %q", got)
	}
}

// configureAll gives each node the file that the page shows for the first one.
func (r *reader) configureAll(text string) {
	for name, m := range r.machines {
		own := strings.NewReplacer("node_id = 1", "node_id = "+strings.TrimPrefix(name, "node-"),
			`advertise = "node-1`, `advertise = "`+name, "0.0.0.0:9092", m.kafka)
		r.write(name, configFile, own.Replace(text))
		m.environ = []string{"CHRONIK_BIND=", "CHRONIK_BIND_RAFT=" + m.raft}
	}
}

// remoteShell defines scp for the folders that stand for machines. The page uses ssh only to give files to
// the account of the service, which does not exist here.
func (r *reader) remoteShell() string {
	script := "set -e\nssh() { :; }\nscp() { case $2 in\n"
	for name, m := range r.machines {
		// The quotes keep the path from being replaced with that of the machine that runs the script.
		script += fmt.Sprintf("root@%s.example:*) cp $1 %s/etc/'chronik'/${2##*/} ;;\n", name, m.root)
	}
	return script + "*) false ;; esac; }\n"
}

// block returns the first code block of a kind.
func block(text, kind string) string {
	return regexp.MustCompile("(?s)```" + kind + "\n(.*?)```").FindStringSubmatch(text)[1]
}
