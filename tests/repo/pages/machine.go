package pages

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// machine is one of those that a page speaks of.
type machine struct {
	name              string
	root              string // its /
	kafka, raft, http string
	secured           string // of the listener that init --from adds
	process           *node.Process
	environ           []string // overrides the usual variables
}

// world holds the machines of a page.
type world struct {
	t        *testing.T
	binary   string
	tools    string // a folder of programs that stand in for those of the machine
	machines map[string]*machine
}

func newWorld(t *testing.T, binary string, count int) *world {
	w := &world{t: t, binary: binary, tools: t.TempDir(), machines: map[string]*machine{}}
	for id := 1; id <= count; id++ {
		m := &machine{name: fmt.Sprintf("node-%d", id), root: t.TempDir()}
		for _, address := range []*string{&m.kafka, &m.raft, &m.http, &m.secured} {
			var err error
			if *address, err = node.FreeAddress(); err != nil {
				t.Fatal(err)
			}
		}
		for _, folder := range []string{"etc/chronik", "usr/share/chronik", "var/lib", "backup", "mnt/fast"} {
			if err := os.MkdirAll(filepath.Join(m.root, folder), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		for _, disk := range []string{"mnt/disk2", "mnt/disk3"} { // They stand for mounted disks.
			if err := node.FormatDisk(filepath.Join(m.root, disk)); err != nil {
				t.Fatal(err)
			}
		}
		w.machines[m.name] = m
	}
	t.Cleanup(w.end)
	return w
}

func (w *world) end() {
	for _, m := range w.machines {
		if m.process != nil {
			m.process.Kill()
		}
	}
}

// places returns pairs of what a page writes and what it is here, for one machine.
func (w *world) places(m *machine) (pairs []string) {
	for _, folder := range []string{
		"/etc/chronik", "/usr/share/chronik", "/var/lib/chronik", "/backup", "/mnt/fast", "/mnt/disk",
	} {
		pairs = append(pairs, folder, filepath.Join(m.root, folder))
	}
	for _, other := range w.machines {
		pairs = append(pairs, other.addresses(other.name+".example")...)
	}
	return slices.Concat(pairs, m.addresses("0.0.0.0"), m.addresses("127.0.0.1"))
}

// addresses returns pairs of a usual port on a host and the machine's address for it, if it has any.
func (m *machine) addresses(host string) []string {
	if m.kafka == "" {
		return nil
	}
	return []string{
		host + ":9092", m.kafka, host + ":9093", m.secured, host + ":5001", m.raft, host + ":10001", m.http,
	}
}

// runs reports whether the machine's node runs.
func (m *machine) runs() bool {
	if m.process == nil {
		return false
	}
	select {
	case <-m.process.Exited():
		return false
	default:
		return true
	}
}

func (w *world) here(m *machine, text string) string {
	return strings.NewReplacer(w.places(m)...).Replace(text)
}

func (w *world) there(m *machine, text string) string {
	pairs := w.places(m)
	for i := 0; i < len(pairs); i += 2 {
		pairs[i], pairs[i+1] = pairs[i+1], pairs[i]
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// waiting matches the commands that give up after a time, and that go on where they were when they are
// repeated.
var waiting = regexp.MustCompile(` --(wait|within) `)

// outOfTime matches what those commands say then.
var outOfTime = regexp.MustCompile(`needs attention|repeat the command|not all is current`)

// finish runs a step. A command that only ran out of the time that the page gives it is repeated, as a person
// with a slow machine would repeat it.
func (w *world) finish(s *step) (string, error) {
	for begun := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		printed, err := w.do(s)
		if err == nil || s.refuses() || !waiting.MatchString(s.text) || time.Since(begun) > node.Deadline {
			return printed, err
		}
		if !outOfTime.MatchString(printed) {
			return printed, err
		}
	}
}

// copying is how a page brings a file to another machine.
var copying = regexp.MustCompile(`^scp (/\S+) (node-[0-9])\.example:(/\S+)$`)

// do runs a step and returns what it printed.
func (w *world) do(s *step) (string, error) {
	m := w.machines[s.machine]
	switch {
	case s.file != "":
		return "", os.WriteFile(w.here(m, s.file), []byte(w.here(m, s.text)), 0o600)
	case s.text == "systemctl start chronik":
		return "", w.start(m)
	case s.text == "systemctl stop chronik":
		return "", w.stop(m)
	case s.text == "journalctl -t chronik-server -p err -n 1 -o cat | jq -r .error":
		return w.exitReason(m)
	case s.text == "systemctl restart chronik":
		if err := w.stop(m); err != nil {
			return "", err
		}
		return "", w.start(m)
	}
	if names := copying.FindStringSubmatch(s.text); names != nil {
		text, err := os.ReadFile(w.here(m, names[1]))
		if err != nil {
			return "", err
		}
		to := w.machines[names[2]]
		return "", os.WriteFile(w.here(to, names[3]), []byte(w.here(to, w.there(m, string(text)))), 0o600)
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), node.Deadline)
	defer cancel()
	command := exec.CommandContext(ctx, "bash", "-c", w.here(m, s.text))
	command.Dir = m.root
	command.Env = append(w.environ(m), "PATH="+w.tools+":"+filepath.Dir(w.binary)+":"+os.Getenv("PATH"))
	output, err := command.CombinedOutput()
	return aligned(w.there(m, string(output))), err
}

// configFile is where packages have the settings, and the pages too.
const configFile = "/etc/chronik/chronik.toml"

// environ is what makes a machine of its own out of a folder: addresses on loopback that nobody else has.
// A node counts as down only when its connections close, and not when this machine stalls.
func (w *world) environ(m *machine) []string {
	usual := append(os.Environ(), "CHRONIK_CONFIG="+w.here(m, configFile), "CHRONIK_BIND="+m.kafka,
		"CHRONIK_BIND_METRICS="+m.http, "CHRONIK_STORAGE_RESERVE_BYTES=0",
		fmt.Sprint("CHRONIK_LIMITS_PEER_SILENCE=", node.Deadline))
	return append(usual, m.environ...)
}

// start returns at once. Like systemctl it waits for no quorum, and unlike it for no storage.
func (w *world) start(m *machine) (err error) {
	m.process, err = node.Launch(node.Options{
		Binary: w.binary, Config: w.here(m, configFile), Address: m.kafka, HTTP: m.http, Env: w.environ(m),
	})
	return err
}

// stop ends a node in order, unless it has refused to start.
func (w *world) stop(m *machine) error {
	ctx, cancel := context.WithTimeout(w.t.Context(), node.Deadline)
	defer cancel()
	if m.process.Await(ctx) != nil {
		m.process.Kill()
		return nil
	}
	err := m.process.Stop(node.Deadline)
	// It stopped by itself, which its page has to mention.
	if strings.Contains(m.process.Log(), "chronik stopped after ") {
		return nil
	}
	return err
}

// exitReason returns the last line that a node has logged before it ended by itself, as far as it
// says why.
func (w *world) exitReason(m *machine) (string, error) {
	select {
	case <-m.process.Exited():
	case <-time.After(node.Deadline):
		return "", fmt.Errorf("%s goes on", m.name)
	}
	lines := strings.Split(strings.TrimSpace(m.process.Log()), "\n")
	var entry struct{ Error string }
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &entry); err != nil {
		return "", err
	}
	return w.there(m, entry.Error) + "\n", nil
}

// serving returns the addresses of the nodes that run.
func (w *world) serving() (addresses []string) {
	for _, m := range w.machines {
		if m.runs() {
			addresses = append(addresses, m.kafka)
		}
	}
	return addresses
}

// logs returns the end of what each node has logged last.
func (w *world) logs() string {
	var b strings.Builder
	for name, m := range w.machines {
		if m.process != nil {
			log := m.process.Log()
			fmt.Fprintf(&b, "%s:\n%s\n", name, log[max(0, len(log)-6000):])
		}
	}
	return b.String()
}
