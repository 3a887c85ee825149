package pages

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const laptop = "laptop"

// operator is a reader who has a machine of their own, and reaches three machines with the package over ssh.
type operator struct {
	*reader
	restarts  int
	whileDown func() error // runs in the middle of each restart, if set
}

// newOperator starts no node. Programs of the same names stand in for those that need other machines.
func newOperator(t *testing.T) *operator {
	o := &operator{reader: &reader{world: newWorld(t, server, 3), exports: map[string]string{}}}
	packaged := o.open("../../packaging/linux/chronik.toml")
	for name, m := range o.machines {
		m.environ = []string{"CHRONIK_BIND=", "CHRONIK_RECONCILER_MAINTENANCE_ON_STOP=true"}
		o.write(name, configFile, packaged)
		o.write(name, "/usr/share/chronik/chronik.toml", packaged)
	}
	o.machines[laptop] = &machine{name: laptop, root: t.TempDir(), environ: []string{"CHRONIK_CONFIG="}}
	services := httptest.NewServer(o)
	t.Cleanup(services.Close)
	install, err := exec.LookPath("install")
	if err != nil {
		t.Fatal(err)
	}
	for name, script := range map[string]string{
		"ssh":       `host=${1#root@}; shift; MACHINE=${host%.example} exec sh -c "$*"`,
		"scp":       `host=${1#root@}; exec curl -sSf -o "$2" "` + services.URL + `/${host%%.*}/file"`,
		"systemctl": `exec curl -s --fail-with-body -d "$*" "` + services.URL + `/$MACHINE/systemctl"`,
		// The account of the service does not exist here.
		"install": "exec " + install + ` $(sed "s/--group chronik/--group $(id -g)/" <<<"$*")`,
	} {
		if err := os.WriteFile(filepath.Join(o.tools, name), []byte("#!/bin/bash\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return o
}

// ServeHTTP does on a machine what the programs of newOperator ask for.
func (o *operator) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, program, _ := strings.Cut(r.URL.Path[1:], "/")
	arguments, err := io.ReadAll(r.Body)
	switch m := o.machines[name]; program + " " + string(arguments) {
	case "file ":
		_, err = io.WriteString(w, fileOfOpenNode(name))
	case "systemctl --quiet is-active chronik":
		if !m.runs() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	case "systemctl --quiet enable --now chronik":
		err = o.start(m)
	case "systemctl restart chronik":
		o.restarts++
		if err = o.stop(m); err == nil && o.whileDown != nil {
			err = o.whileDown()
		}
		if err == nil {
			err = o.start(m)
		}
	default:
		err = fmt.Errorf("%s %s is not known", program, arguments)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// fileOfOpenNode returns the configuration of an open node, with a setting of the operator's own.
func fileOfOpenNode(name string) string {
	return "# our node\r\npeer_secret = \"the-secret-of-the-open-nodes\"\nrack = \"" + name + "\"\n" + openConfig(name) +
		"[bind]\nkafka = \"0.0.0.0:9092\"\nmetrics = \"127.0.0.1:10001\"\n"
}

// steps returns those of a section of security.md.
func (o *operator) steps(heading string) (steps []step) {
	for _, s := range read(strings.Split(o.open("security.md"), "\n")) {
		if s.heading == heading {
			steps = append(steps, s)
		}
	}
	if len(steps) == 0 {
		o.t.Fatalf("the page has no command under %q", heading)
	}
	return steps
}

func (o *operator) followAll(steps []step) {
	o.t.Helper()
	for _, s := range steps {
		if o.follow(s); strings.HasPrefix(s.text, "chronik-server init ") {
			o.moveToLoopback()
		}
	}
}

// moveToLoopback gives the files that init has written the paths and addresses of the test's machines.
func (o *operator) moveToLoopback() {
	o.t.Helper()
	for name, m := range o.machines {
		folder := filepath.Join("cluster", strings.TrimPrefix(name, laptop))
		files, _ := filepath.Glob(o.file(folder + "/*")) // The pattern is valid.
		for _, file := range files {
			if regexp.MustCompile(`\.(toml|sh|properties)$`).MatchString(file) {
				o.edit(file, func(text string) string { return o.here(m, text) })
			}
		}
	}
	o.run(laptop, "chronik-server cert node --dir cluster/certs --also 127.0.0.1 node-{1,2,3}.example")
}

// file returns the path of a file on the operator's machine.
func (o *operator) file(name string) string { return filepath.Join(o.machines[laptop].root, name) }

func (o *operator) edit(path string, change func(string) string) {
	o.t.Helper()
	text, err := os.ReadFile(path)
	if err == nil {
		err = os.WriteFile(path, []byte(change(string(text))), 0o600)
	}
	if err != nil {
		o.t.Fatal(err)
	}
}

// asAdmin runs a command of chronik-server that has to succeed.
func (o *operator) asAdmin(command string) string {
	o.t.Helper()
	return o.run(laptop, "chronik-server "+command+" -F cluster/admin.properties")
}

// prints runs a command on the operator's machine that has to succeed, and to print some words.
func (o *operator) prints(command, words string) {
	o.t.Helper()
	if got := o.run(laptop, command); !strings.Contains(got, words) {
		o.t.Errorf("%s: got %q, want %q", command, got, words)
	}
}
