package disk

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// refuse starts a server that must end by itself, with exit status 1 and words that help.
func refuse(t *testing.T, data string, words []string, env ...string) {
	t.Helper()
	address, err := node.FreeAddress()
	must(t, err)
	p, err := node.Launch(node.Options{Binary: binary, Data: data, Address: address, Env: append(env, small...)})
	must(t, err)
	select {
	case <-p.Exited():
	case <-time.After(node.Deadline):
		p.Kill()
		t.Fatalf("the server runs on\n%s", p.Log())
	}
	var exit *exec.ExitError
	if !errors.As(p.Err(), &exit) || exit.ExitCode() != 1 {
		t.Errorf("got %v, want exit status 1", p.Err())
	}
	for _, word := range words {
		if !strings.Contains(p.Log(), word) {
			t.Errorf("got no %q in\n%s", word, p.Log())
		}
	}
}

func TestDataDirectoriesOfOthersAreRefused(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	s := start(t, data)
	s.createTopic(topic)
	if message, err := s.produce(topic); err != nil {
		t.Fatal(err, message)
	}
	refuse(t, data, []string{"is in use by process", "stop it first"})
	s.Process.Kill()

	refuse(t, data, []string{"belongs to node 1, this is node 2", "set the node id to 1"}, "CHRONIK_NODE_ID=2")

	meta := filepath.Join(data, "meta.properties")
	ours, err := os.ReadFile(meta)
	must(t, err)
	newer := regexp.MustCompile(`(?m)^version=.*$`).ReplaceAll(ours, []byte("version=999"))
	if string(newer) == string(ours) {
		t.Fatalf("no version in %s", ours)
	}
	must(t, os.WriteFile(meta, newer, 0o600))
	refuse(t, data, []string{"newer version", "start that version or a later one"})

	must(t, os.WriteFile(meta, ours, 0o600))
	s.launch()
	if to := s.offset(-1); to != 1 {
		t.Errorf("got %d records after the refusals, want 1", to)
	}
}

// TestDirectoriesThatAreNotWholeAreRefused takes away from a directory, one after the other, what people
// forget to mount, to copy or to restore. The node says what is missing and ends, and it has everything once
// that is back.
func TestDirectoriesThatAreNotWholeAreRefused(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	const records = 16
	s := startWith(t, data, append([]string{"CHRONIK_STORAGE_SORT_AFTER=1s"}, small...))
	s.createTopic(topic)
	s.createTopic("other")
	for i := range 2 * records {
		if message, err := s.produce([]string{topic, "other"}[i%2]); err != nil {
			t.Fatal(err, message)
		}
	}
	s.deleteTopic("other")
	eventually(t, "the surviving records to be sorted", func() bool {
		info, err := os.Stat(filepath.Join(data, "topics", topic+"-0", "00000000000000000000.log"))
		return err == nil && info.Size() > records<<18
	})
	if message, err := s.produce(topic); err != nil {
		t.Fatal(err, message)
	}
	must(t, s.Process.Stop(node.Deadline)) // with checkpoints of the metadata and of the topic
	// Sorting gives the partition its directory.
	sort := exec.CommandContext(t.Context(), binary, "storage", "sort", "--data-dir", data)
	sort.Env = small
	if output, err := sort.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	aside := filepath.Join(t.TempDir(), "aside")
	for _, missing := range []string{"wal", "metadata", "topics/" + topic + "-0"} {
		must(t, os.Rename(filepath.Join(data, missing), aside))
		for range 2 { // the first refusal must not make what the second takes for a new directory
			refuse(t, data, []string{"is incomplete", filepath.Base(missing), "restore"})
		}
		if _, err := os.Stat(filepath.Join(data, missing)); err == nil {
			t.Errorf("%s was made anew", missing)
		}
		must(t, os.Rename(aside, filepath.Join(data, missing)))
	}
	s.launch()
	if to := s.offset(-1); to != records+1 {
		t.Errorf("got %d records after the refusals, want %d", to, records+1)
	}
}
