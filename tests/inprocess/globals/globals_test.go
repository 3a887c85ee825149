package globals

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// ofLibraries is what two libraries do when they are imported, which no importer can prevent. The manual
// lists these exceptions.
var ofLibraries = []string{
	`+ protobuf file raft.proto`, `+ protobuf package "raftpb"`, // etcd's Raft
	`+ route /debug/events`, `+ route /debug/requests`, // gRPC, unless it is built with the tag grpcnotrace
}

func TestProcessIsTheSameBeforeAndAfter(t *testing.T) {
	bare, workDir, tempDir := filepath.Join(t.TempDir(), "bare"), t.TempDir(), t.TempDir()
	if output, err := exec.Command("go", "build", "-o", bare, "./testdata/bare").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	run := func(result any, program string, arguments ...string) {
		command, log := exec.Command(program, arguments...), new(bytes.Buffer)
		command.Dir, command.Env, command.Stderr = workDir, []string{"TMPDIR=" + tempDir, "GOMAXPROCS=3"}, log
		output, err := command.Output()
		if err == nil {
			err = json.NewDecoder(bytes.NewReader(output)).Decode(result)
		}
		if err != nil {
			t.Fatalf("%s: %v\n%s", program, err, log)
		}
	}
	var without Snapshot
	var with stages
	run(&without, bare)
	run(&with, self, hostArgument, t.TempDir())

	for _, fact := range []string{"route GET /debug/vars", "protobuf file actor.proto", "metric go_goroutines"} {
		if !slices.Contains(without, fact) {
			t.Errorf("the snapshot misses %q, which protoactor causes", fact)
		}
	}
	imported := slices.DeleteFunc(differences(without, with.ImportedAtRest), func(difference string) bool {
		return slices.Contains(ofLibraries, difference) || strings.HasPrefix(difference, "+ flag test.")
	})
	for stage, changes := range map[string][]string{
		"the import":      imported,
		"a running node":  differences(with.Imported, with.Running),
		"a node that ran": differences(with.ImportedAtRest, with.Stopped),
	} {
		if len(changes) > 0 {
			t.Errorf("%s changes the process:\n%s", stage, strings.Join(changes, "\n"))
		}
	}
}

// differences returns the facts that were added, after "+", and those that are gone, after "-".
func differences(before, after Snapshot) (found []string) {
	for sign, pair := range map[string][2]Snapshot{"+ ": {after, before}, "- ": {before, after}} {
		for _, fact := range pair[0] {
			if !slices.Contains(pair[1], fact) {
				found = append(found, sign+fact)
			}
		}
	}
	slices.Sort(found)
	return found
}

// setters change global state that a snapshot cannot read.
var setters = regexp.MustCompile(`\b(raft\.(SetLogger|ResetDefaultLogger)|grpclog\.Set\w+|otel\.Set\w+|` +
	`(encoding|resolver|balancer|gob)\.Register\w*|signal\.(Notify\w*|Reset)|runtime\.SetBlockProfileRate|` +
	`debug\.Set(MaxStack|MaxThreads|Traceback|CrashOutput))\(|\b(MemProfileRate|EnableTracing) = `)

func TestLibraryCodeCallsNoGlobalSetter(t *testing.T) {
	for _, dir := range []string{"actors", "chroniktest", "internal", "protocol", "raftactor", "storage"} {
		err := filepath.WalkDir(filepath.Join("../../..", dir), func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			source, err := os.ReadFile(name)
			if call := setters.Find(source); call != nil {
				t.Errorf("%s has %s", name, call)
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
	}
}
