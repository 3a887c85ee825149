package pages

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"
)

// reader follows pages that begin with a running cluster of three open nodes.
type reader struct {
	*world
	exports map[string]string // by machine: the export commands that its shell has run
}

func newReader(t *testing.T) *reader {
	r := &reader{world: newWorld(t, server, 3), exports: map[string]string{}}
	for name := range r.machines {
		r.write(name, configFile, openConfig(name))
		r.run(name, "systemctl start chronik")
	}
	r.run("node-1", "chronik-server cluster status --wait 60s")
	return r
}

func openConfig(name string) string {
	text := fmt.Sprintf("node_id = %s\ndata_dir = \"/var/lib/chronik\"\n", strings.TrimPrefix(name, "node-"))
	for id := 1; id <= 3; id++ {
		text += fmt.Sprintf("[[peers]]\nid = %d\nkafka = \"node-%[1]d.example:9092\"\nraft = \"node-%[1]d.example:5001\"\n", id)
	}
	return text
}

func (r *reader) open(page string) string {
	text, err := os.ReadFile("../../../docs/operate/" + page)
	if err != nil {
		r.t.Fatal(err)
	}
	return string(text)
}

func (r *reader) write(machine, file, text string) {
	r.t.Helper()
	r.follow(step{machine: machine, file: file, text: text})
}

// run runs a command that has to succeed, and returns what it printed.
func (r *reader) run(machine, command string) string {
	r.t.Helper()
	return r.follow(step{machine: machine, text: command})
}

// follow runs a step, and compares what it prints with the page.
func (r *reader) follow(s step) string {
	r.t.Helper()
	if strings.HasPrefix(s.text, "export ") {
		r.exports[s.machine] += s.text + "; "
		return ""
	}
	if s.file == "" && !strings.HasPrefix(s.text, "systemctl ") {
		s.text = r.exports[s.machine] + s.text
	}
	printed, err := r.finish(&s)
	r.t.Logf("%s$ %s\n%s", s.machine, cmp.Or(s.file, s.text), printed)
	if (err != nil) != s.refuses() {
		r.t.Fatalf("%q: got the error %v\n%s%s", s.text, err, printed, r.logs())
	}
	if line, lacks := missing(s.output, strings.Split(printed, "\n")); lacks {
		r.t.Errorf("%q does not print %q but\n%s", s.text, line, printed)
	}
	return printed
}
