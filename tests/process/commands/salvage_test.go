package commands

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/node"
)

func TestOneBitDoesNotCostTheNode(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	data, options := t.TempDir(), node.Options{Binary: program, Config: filepath.Join(t.TempDir(), "node.toml")}
	var err error
	for _, address := range []*string{&options.Address, &options.HTTP} {
		*address, err = node.FreeAddress()
		must(err)
	}
	must(os.WriteFile(options.Config, fmt.Appendf(nil,
		"data_dir = %q\nbind = {kafka = %q, metrics = %q}\nstorage.wal_file_bytes = \"1MiB\"\n",
		data, options.Address, options.HTTP), 0o600))
	run := func(line string) *call {
		return chronik(t, strings.Fields(line)...).with("CHRONIK_SERVER=" + options.Address)
	}
	local := func(line string) *call { return chronik(t, append(strings.Fields(line), "-c", options.Config)...) }

	process, err := node.Start(bounded(t), options)
	must(err)
	t.Cleanup(process.Kill)
	run("topic create orders").succeeds(t)
	run("topic create debug").succeeds(t)
	run("write orders").reads(lines(1, 100)).succeeds(t)
	const mark = "a-line-of-debug-output"
	for _, value := range []string{mark, "second", "third"} {
		run("write debug").reads(value + "\n").succeeds(t)
	}
	local("storage verify").fails(t, 1, "in use")
	process.Kill()
	<-process.Exited()
	local("storage verify").succeeds(t)
	files, _ := filepath.Glob(filepath.Join(data, "wal", "*.wal"))
	for _, name := range files {
		content, err := os.ReadFile(name)
		must(err)
		must(os.WriteFile(name, bytes.ReplaceAll(content, []byte(mark), []byte("XYZ"+mark[3:])), 0o600))
	}

	for _, step := range []struct {
		line   string
		status int
		output string
	}{
		{"storage verify", 1, "lost: debug-0, offsets 0 to 0, " + filepath.Join(data, "wal")},
		{"storage verify --json", 1, `"topic": "debug"`},
		{"storage salvage", 2, "needs --yes"},
		{"storage salvage --json", 2, "needs --yes"},
		{"storage salvage --dry-run --yes", 0, "nothing was changed"},
		{"storage salvage --yes", 0, filepath.Join(data, ".salvaged-")},
		{"storage salvage", 0, "nothing to salvage"},
		{"storage verify", 0, "no damage"},
	} {
		got := local(step.line).run(t)
		if got.status != step.status || !strings.Contains(got.out+got.errors, step.output) ||
			strings.HasSuffix(step.line, "--json") && !json.Valid([]byte(got.out)) {
			t.Fatalf("%+v: got %+v", step, got)
		}
	}
	process, err = node.Start(bounded(t), options)
	must(err)
	t.Cleanup(process.Kill)
	acknowledge := func(lost string) {
		t.Helper()
		run("cluster ready --wait 20s").succeeds(t)
		if got := run("cluster status").run(t); got.status != 1 || !strings.Contains(got.out, lost) {
			t.Fatalf("got %+v, want a report of %s", got, lost)
		}
		run("cluster acknowledge").succeeds(t)
		run("cluster status --wait 20s").succeeds(t)
	}
	acknowledge("records of debug-0 (within offsets 0 to 0)")
	run("write debug").reads("fourth\n").succeeds(t)
	must(process.Stop(node.Deadline))

	must(os.RemoveAll(filepath.Join(data, "metadata")))
	local("storage salvage --yes").succeeds(t)
	process, err = node.Start(bounded(t), options)
	must(err)
	t.Cleanup(process.Kill)
	acknowledge("has given up changes of the metadata")
	for topic, want := range map[string]string{"orders": lines(1, 100), "debug": "second\nthird\nfourth\n"} {
		if got := run("read " + topic + " --from 0").succeeds(t); got != want {
			t.Errorf("%s: got %q, want %q", topic, got, want)
		}
	}
}
