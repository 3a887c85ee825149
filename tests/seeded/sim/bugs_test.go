package sim

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/walactor"
	shares "github.com/chronik-go/chronik/tests/harness/shares/history"
)

var updateSeeds = flag.Bool("update", false, "write the seeds that find the planted bugs into the source")

// bug is a mistake that is planted to see that it is found.
type bug struct {
	name   string
	within uint64                 // so many seeds it is found
	skip   uint64                 // seeds that are tried last, because the one after them is known to find it
	lie    func(name string) bool // files that are not synced though the disk says so
	tamper func(message any)      // sees each message before its actor
	logins bool                   // it takes logins
	breaks shares.Kind            // the rule of share groups that it breaks, "": none of them
	linger time.Duration          // how long transactions stay open, if it needs some that overlap
	plant  func(bool)             // switches a mistake of package planted on and off

	inApplications string // what the checks of TestApplications say of it; "": TestSeeds finds it
	inReconciler   string // likewise for TestReconcilerSeeds
	inRegistry     string // likewise for TestRegistrySeeds
	inPolicy       string // likewise for TestPolicySeeds
	inHealth       string // likewise for TestHealthSeeds
	inDisks        string // likewise for TestDiskSeeds
	inSpace        string // likewise for TestSpaceSeeds
	inMirror       string // likewise for TestMirrorSeeds
	inSalvage      string // likewise for TestSalvageSeeds
	inLostDisk     string // likewise for loseDiskBesideStaleReplica, whose steps random faults seldom take
}

// bugs are those that need no build of their own; those of the tag simbugs are in planted_test.go.
var bugs = []bug{
	{name: "no fsync", within: 20, lie: inLog},
	{name: "vote forgotten", within: 200, skip: 181, tamper: forgetVote},
	{name: "deleted user kept", within: 20, skip: 6, logins: true, tamper: keepDeleted()},
	{name: "target offset ignored", within: 20, inRegistry: "belongs to a different schema", tamper: dropTargetOffset},
	{name: "stale schemas read", within: 20, inRegistry: "is missing", tamper: skipConfirmation},
	{name: "lost offsets used again", within: 60, skip: 3, inSalvage: "inconsistent offsets",
		tamper: alterRecovery(func(r *controller.Reconfiguration) { r.Skips = false })},
	{name: "loss not reported", within: 60, skip: 3, inSalvage: "unreported loss",
		tamper: alterRecovery(func(r *controller.Reconfiguration) { r.Unclean = false })},
}

// forgetVote takes the vote out of what the log is asked to make durable.
func forgetVote(message any) {
	batch, is := message.(kit.Batch)
	if !is {
		return
	}
	for _, one := range batch.Messages {
		if m, is := one.(walactor.Append); is && m.Update.Hard != nil {
			m.Update.Hard.Vote = 0
		}
	}
}

// alterRecovery changes each recovery of a partition on its way to the controller.
func alterRecovery(alter func(*controller.Reconfiguration)) func(message any) {
	return func(message any) {
		m, _ := message.(metadata.Submit)
		request, _ := m.Request.(controller.ForceReconfigure)
		for i := range request.Partitions {
			alter(&request.Partitions[i])
		}
	}
}

// keepDeleted gives users their last password again when it is to be taken away.
func keepDeleted() func(message any) {
	last := map[users.Key]*users.Credential{}
	return func(message any) {
		batch, is := message.(kit.Batch)
		if !is {
			return
		}
		for i, one := range batch.Messages {
			m, _ := one.(group.Propose)
			alter, is := m.Request.(controller.AlterCredential)
			switch {
			case is && alter.Credential != nil:
				last[alter.Key] = alter.Credential
			case is:
				alter.Credential = last[alter.Key]
				m.Request = alter
				batch.Messages[i] = m
			}
		}
	}
}

// TestPlantedBugsAreFound checks the checkers.
func TestPlantedBugsAreFound(t *testing.T) {
	count := len(bugs)
	if testing.Short() {
		count = 1
	}
	for i := range count {
		b := &bugs[i]
		t.Run(strings.ReplaceAll(b.name, " ", "-"), func(t *testing.T) { find(t, b) })
	}
}

// find runs seeds until the bug is found, and says how.
func find(t *testing.T, b *bug) {
	if b.plant != nil {
		b.plant(true)
		defer b.plant(false)
	}
	begun := time.Now()
	tries := b.within
	if *updateSeeds {
		tries *= 5
	}
	for i := range tries {
		skip := i
		if i < b.within {
			skip = (b.skip + i) % b.within
		}
		seed := *firstSeed + skip
		if b.logins && !hasLogins(seed) || b.breaks != "" && !hasShares(seed) {
			continue
		}
		o, want := optionsOf(seed), string(b.breaks)
		if b.inLostDisk != "" {
			o, want = withWriters(onePartitionOnFiveNodes(seed), loseDiskBesideStaleReplica), b.inLostDisk
		}
		if b.inApplications != "" {
			o, want = applicationOptions(seed), b.inApplications
		}
		if b.inReconciler != "" {
			o, want = reconcilerOptions(seed), b.inReconciler
		}
		if b.inRegistry != "" {
			o, want = registryOptions(seed), b.inRegistry
		}
		if b.inPolicy != "" {
			o, want = policyOptions(seed), b.inPolicy
		}
		if b.inHealth != "" {
			o, want = healthOptions(seed), b.inHealth
		}
		if b.inDisks != "" {
			o, want = diskOptions(seed), b.inDisks
		}
		if b.inSpace != "" {
			o, want = spaceOptions(seed), b.inSpace
		}
		if b.inMirror != "" {
			o, want = mirrorOptions(seed), b.inMirror
		}
		if b.inSalvage != "" {
			o, want = salvageOptions(seed), b.inSalvage
		}
		if o.bug = b; *verbose {
			o.log = os.Stdout
		}
		var r result
		t.Run(fmt.Sprint(seed), func(t *testing.T) { r = simulate(t, o) })
		if *verbose {
			t.Log(strings.Join(r.story, "\n"))
		}
		if r.broken != nil && strings.Contains(r.broken.Error(), want) {
			t.Logf("%s: found by seed %d in %v: %v", b.name, seed, time.Since(begun).Round(time.Millisecond), r.broken)
			if *updateSeeds {
				recordSkip(t, b, skip)
			}
			return
		}
	}
	t.Errorf("%s: not found by %d seeds in %v", b.name, tries, time.Since(begun).Round(time.Millisecond))
}

// recordSkip rewrites the entry of a bug, so that the seed which has found it is tried first.
func recordSkip(t *testing.T, b *bug, skip uint64) {
	name := fmt.Sprintf("name: %q", b.name)
	entry := regexp.MustCompile(regexp.QuoteMeta(name) + `, within: \d+(, skip: \d+)?`)
	updated := fmt.Appendf(nil, "%s, within: %d", name, max(b.within, skip+1))
	if skip > 0 {
		updated = fmt.Appendf(updated, ", skip: %d", skip)
	}
	for _, file := range []string{"bugs_test.go", "planted_test.go"} {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if entry.Match(source) {
			if err := os.WriteFile(file, entry.ReplaceAllLiteral(source, updated), 0o644); err != nil {
				t.Fatal(err)
			}
			return
		}
	}
	t.Errorf("no entry matches %s", entry)
}
