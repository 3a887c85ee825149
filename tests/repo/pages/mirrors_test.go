package pages

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

const (
	east = "node-1"
	west = "node-2"
)

// sites are the two secured clusters of the page on mirrors, with one node each.
type sites struct {
	*reader
	written int
}

// TestMirrorRunbook follows the page on mirrors there and back. Before each part it causes what the part
// begins with, and after it compares the records of both clusters.
func TestMirrorRunbook(t *testing.T) {
	t.Parallel()
	s := newSites(t)
	parts := map[string][]step{}
	var headings []string
	for _, one := range read(strings.Split(s.open("mirrors.md"), "\n")) {
		parts[one.heading], headings = append(parts[one.heading], one), append(headings, one.heading)
	}
	tour := []struct {
		heading string
		run     func(steps []step)
	}{
		{"Give the standby access", s.followAll}, {"Add a mirror", s.add}, {"Read the status", s.verify},
		{"Rehearse", s.rehearse},
		{"Switch as planned", s.promote}, {"Reverse the direction", s.reverse}, {"Fail over", s.failOver},
		{"A partition has stopped", s.copyAgain}, {"Pause, limit or remove a mirror", s.remove},
	}
	for _, part := range tour {
		if headings = slices.Compact(headings); len(headings) == 0 || headings[0] != part.heading {
			t.Fatalf("the next part is %q, but the page has commands under %q", part.heading, headings)
		}
		headings = headings[1:]
		part.run(parts[part.heading])
	}
	if len(headings) > 0 {
		t.Errorf("the commands under %q were not run", headings)
	}
}

const siteConfig = `data_dir = "/var/lib/chronik"
bind.kafka = "off"
mirror.credentials_file = "/etc/chronik/mirrors.toml"
access = { acls = true, super_users = "User:admin", first_user = "admin:%[1]s-password" }

[[listeners]]
name = "clients"
bind = "%[1]s.example:9092"
advertise = "%[1]s.example:9092"
tls = { cert = "/etc/chronik/ca.pem", key = "/etc/chronik/node.key" }
sasl = ["SCRAM-SHA-512"]
`

// newSites gives both nodes one self-signed certificate, and their administrators different passwords.
func newSites(t *testing.T) *sites {
	s := &sites{reader: &reader{world: newWorld(t, server, 2), exports: map[string]string{}}}
	s.run(east, "openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=sites -addext subjectAltName=IP:127.0.0.1 "+
		"-keyout /etc/chronik/node.key -out /etc/chronik/ca.pem 2>/dev/null")
	s.run(east, "scp /etc/chronik/ca.pem node-2.example:/etc/chronik/ca.pem")
	s.run(east, "scp /etc/chronik/node.key node-2.example:/etc/chronik/node.key")
	for name, m := range s.machines {
		m.environ = []string{"CHRONIK_BIND=", "CHRONIK_USER=admin", "CHRONIK_PASSWORD=" + name + "-password"}
		s.write(name, configFile, fmt.Sprintf(siteConfig, name))
		s.start(name)
	}
	return s
}

func (s *sites) start(site string) {
	s.run(site, "systemctl start chronik")
	s.run(site, "chronik-server cluster ready --wait 60s")
}

func (s *sites) followAll(steps []step) {
	for _, one := range steps {
		s.follow(one)
	}
}

func (s *sites) add(steps []step) {
	s.run(east, "chronik-server topic create orders --partitions 3")
	s.produce(east, 100)
	s.followAll(steps)
}

func (s *sites) verify(steps []step) {
	s.followAll(steps)
	s.expect(west, s.records(east))
	s.refuses(west, "read-only mirror")
}

func (s *sites) rehearse(steps []step) {
	s.followAll(steps[:1])
	s.produce(west, 5)
	s.produce(east, 5)
	s.followAll(steps[1:])
	s.expect(west, s.records(east))
	s.refuses(west, "read-only mirror")
}

// promote writes and consumes up to the switch, so the promotion has to wait for both.
func (s *sites) promote(steps []step) {
	s.produce(east, 50)
	s.run(east, "chronik-server read orders --group billing >/dev/null")
	unread := s.produce(east, 20)
	before := s.records(east)
	s.followAll(steps)
	s.expect(west, before)
	got := strings.Fields(s.run(west, "chronik-server read orders --group billing 2>/dev/null"))
	if slices.Sort(got); !slices.Equal(got, unread) {
		s.t.Errorf("after the promotion the group reads %q, want %q", got, unread)
	}
	if got := s.run(east, "chronik-server topic show orders --all"); !strings.Contains(got, "sealed") {
		s.t.Errorf("the former source is not sealed:\n%s", got)
	}
	s.produce(west, 30)
	s.expect(east, before)
}

// reverse needs the administrator of the former source to keep a password that differs from the other's.
func (s *sites) reverse(steps []step) {
	s.followAll(steps)
	s.expectCopy(east, "west", west)
	s.refuses(east, "read-only mirror")
}

// failOver lets the source take records while its standby is down, and kills it before the standby is back.
func (s *sites) failOver(steps []step) {
	copied := s.records(east)
	s.run(east, "systemctl stop chronik")
	lost := s.produce(west, 10)
	s.machines[west].process.Kill()
	<-s.machines[west].process.Exited()
	s.start(east)
	s.follow(steps[0])
	s.expect(east, copied)

	s.produce(east, 40)
	s.start(west)
	s.followAll(steps[1:])
	s.expectCopy(west, "east", east)
	saved := regexp.MustCompile(`orders-unmirrored-\w+`).FindString(s.run(west, "chronik-server topic list"))
	got := strings.Fields(s.run(west, "chronik-server read "+saved))
	if slices.Sort(got); !slices.Equal(got, lost) {
		s.t.Errorf("%s has %q, want %q", saved, got, lost)
	}
}

// copyAgain replaces the source's topic, which must not touch the copy before the operator decides.
func (s *sites) copyAgain(steps []step) {
	kept := s.records(west)
	s.run(east, "chronik-server topic delete orders --yes && chronik-server topic create orders --partitions 3")
	s.produce(east, 25)
	s.await(west, "chronik-server mirror status --partitions", "created it again")
	s.expect(west, kept)
	s.followAll(steps)
	s.expectCopy(west, "east", east)
}

func (s *sites) remove(steps []step) {
	s.followAll(steps)
	s.await(west, "chronik-server mirror status", "no mirror")
	s.expect(west, s.records(east))
	s.await(west, "echo last | chronik-server write orders", "1 record written")
}

// produce writes records with keys, which spread over the partitions, and returns their sorted values.
func (s *sites) produce(site string, count int) (values []string) {
	var lines strings.Builder
	for range count {
		s.written++
		values = append(values, fmt.Sprintf("record-%04d", s.written))
		fmt.Fprintf(&lines, `%d:%s\n`, s.written, values[len(values)-1])
	}
	s.run(site, "printf '"+lines.String()+"' | chronik-server write orders --key-separator :")
	return values
}

// records returns a line for each record, with its partition, offset, timestamp, key and value.
func (s *sites) records(site string) []string {
	s.t.Helper()
	printed, err := s.do(&step{machine: site, text: "chronik-server read orders --json"})
	if err != nil || printed == "" {
		s.t.Fatalf("read at %s: %v: %q", site, err, printed)
	}
	return slices.Sorted(strings.Lines(printed))
}

func (s *sites) expect(site string, want []string) {
	s.t.Helper()
	if got := s.records(site); !slices.Equal(got, want) {
		s.t.Fatalf("%s has %d records, want %d:\n%s\nwant\n%s", site, len(got), len(want), got, want)
	}
}

// expectCopy waits for the last records, since a mirror that is current may be seconds behind.
func (s *sites) expectCopy(standby, mirror, source string) {
	s.t.Helper()
	want := s.records(source)
	s.await(standby, "chronik-server mirror verify "+mirror, fmt.Sprintf("the same %d records", len(want)))
	s.expect(standby, want)
}

func (s *sites) refuses(site, reason string) {
	s.t.Helper()
	if got := s.run(site, "! echo stray | chronik-server write orders"); !strings.Contains(got, reason) {
		s.t.Errorf("a write at %s: got %q, want %q", site, got, reason)
	}
}

// await repeats a command until it prints a text, whatever its exit status.
func (s *sites) await(site, command, text string) {
	s.t.Helper()
	for begun := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		printed, _ := s.do(&step{machine: site, text: command})
		if strings.Contains(printed, text) {
			return
		}
		if time.Since(begun) > node.Deadline {
			s.t.Fatalf("%q does not print %q but\n%s%s", command, text, printed, s.logs())
		}
	}
}
