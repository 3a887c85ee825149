package sim

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
)

// This file draws configuration files that give the cluster no right to become weaker than its first files
// were. By docs/reference/cluster-settings.md a value holds while one file names it or a stricter one, and also while
// no file names a weaker one. Nothing here uses package policy, which these runs judge.

// strength compares a line of a file with that of the first files.
type strength int

const (
	original strength = iota
	stricter
	omitted
	weaker
)

// The settings that vary, as indexes of variedSettings.
const (
	retentionTime = iota
	retentionBytes
	enforcesACLs
	superUsers
	openUnruled
)

// variedSettings has the values by strength. The records of archiveTopic outlive only the first two.
var variedSettings = [...]struct {
	key    string
	values [weaker + 1]string
}{
	retentionTime:  {"log.retention_time", [...]string{"'90d'", "'unlimited'", "", "'5s'"}},
	retentionBytes: {"log.retention_bytes", [...]string{"'1GiB'", "'unlimited'", "", "0"}},
	enforcesACLs:   {"access.acls", [...]string{"true", "true", "", "false"}},
	superUsers: {"access.super_users", [...]string{
		"'User:admin;User:deputy'", "'User:admin'", "", "'User:admin;User:deputy;User:guest;User:ANONYMOUS'",
	}},
	openUnruled: {"access.open_unruled", [...]string{"false", "false", "", "true"}},
}

// listenerChoice is an index of listenerLines.
type listenerChoice int

const (
	withLogin listenerChoice = iota
	withExtraListener
	otherMechanism
	noListenerNamed
	withoutLogin
	renamedWithoutLogin
)

const (
	loginListener = "{ name = 'kafka', bind = 'HOST:9092', sasl = ['SCRAM-SHA-256'] }"
	extraListener = "{ name = 'extra', bind = 'HOST" + extraPort + "' }"
	extraPort     = ":9093"
)

var listenerLines = [...]string{
	withLogin:           "listeners = [" + loginListener + "]",
	withExtraListener:   "listeners = [" + loginListener + ", " + extraListener + "]",
	otherMechanism:      "listeners = [{ name = 'kafka', bind = 'HOST:9092', sasl = ['SCRAM-SHA-512'] }]",
	noListenerNamed:     "",
	withoutLogin:        "bind.kafka = 'HOST:9092'",
	renamedWithoutLogin: "listeners = [{ name = 'open', bind = 'HOST:9092' }]",
}

// policyFile is the part of a configuration file that varies. The cluster begins with the zero value.
type policyFile struct {
	settings  [len(variedSettings)]strength
	listeners listenerChoice
}

func (f policyFile) lacksListener() bool { return f.listeners > withExtraListener }

// wouldDelete reports whether a node that applied this file alone would delete the records of archiveTopic.
func (f policyFile) wouldDelete() bool {
	return f.settings[retentionTime] >= omitted || f.settings[retentionBytes] == weaker
}

// wouldAllow reports whether a node that applied this file alone would serve a guest without an ACL.
func (f policyFile) wouldAllow() bool {
	return f.settings[enforcesACLs] >= omitted || f.settings[superUsers] == weaker ||
		f.settings[openUnruled] == weaker
}

// demotesDeputy reports whether the file takes a super user away. That of a file without ACLs does not count.
func (f policyFile) demotesDeputy() bool {
	return f.settings[superUsers] == stricter && f.settings[enforcesACLs] != weaker
}

func (f policyFile) lines() []string {
	lines := []string{listenerLines[f.listeners]}
	for i, setting := range variedSettings {
		if f.settings[i] != omitted {
			lines = append(lines, setting.key+" = "+setting.values[f.settings[i]])
		}
	}
	return lines
}

// load reads the file as the server does, which tells a line with the default from no line.
func (f policyFile) load(id int32, peers []int32) config.Config {
	text := strings.ReplaceAll(strings.Join(f.lines(), "\n"), "HOST", fmt.Sprint("node-", id))
	text += fmt.Sprintf("\nnode_id = %d\nbind.metrics = 'off'\nbind.raft = %q\n", id, nodeAddress(id))
	for _, peer := range peers {
		text += fmt.Sprintf("[[peers]]\nid = %d\nkafka = %q\nraft = %q\n",
			peer, clientAddress(peer), nodeAddress(peer))
	}
	c, _, err := config.Load(config.Source{Path: "chronik.toml", Text: []byte(text)})
	if err != nil {
		panic(fmt.Sprintf("BUG: got %v, want a valid file:\n%s", err, text))
	}
	return c
}

// keepers names, for each part of the policy, the node whose files always have it, or something stricter.
type keepers struct{ retention, access, listeners int32 }

const (
	noKeeper   = 0  // All files may omit the lines, so none may name a weaker value.
	allKeepers = -1 // No file omits or weakens the lines.
)

// keepersOf gives each part to another of the first three nodes, so that all nodes get weak files. Half of
// the seeds weaken only retention or only access, so that a bug in one cannot hide a bug in the other.
func keepersOf(seed uint64) keepers {
	k := keepers{int32(seed%3 + 1), int32((seed+1)%3 + 1), int32((seed+2)%3 + 1)}
	switch seed % 4 {
	case 0:
		k.retention, k.access = noKeeper, noKeeper
	case 2:
		k.access = allKeepers
	case 3:
		k.retention = allKeepers
	}
	return k
}

// draw returns a random file for a node.
func (k keepers) draw(random *rand.Rand, id int32) (f policyFile) {
	for i := range f.settings {
		keeper, weakest := k.access, weaker
		if i <= retentionBytes {
			keeper = k.retention
		}
		switch keeper {
		case id, allKeepers:
			weakest = stricter
		case noKeeper:
			weakest = omitted
		}
		f.settings[i] = strength(random.IntN(int(weakest) + 1))
	}
	if id != k.listeners && random.IntN(3) > 0 {
		f.listeners = listenerChoice(random.IntN(len(listenerLines)))
	}
	return f
}
