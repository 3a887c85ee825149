package upgrade

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

// forksKind is the folder of the recordings in which a source and its standby have written different records.
const forksKind = "forks"

// TestDirectoriesWithForks opens a standby in a drill, and a former source that is truncated or fenced. The drill
// can be discarded, and the truncated topic goes on following.
func TestDirectoriesWithForks(t *testing.T) {
	recordRelease(t, recorder.writeForks,
		recorder{kind: forksKind, nodes: 1, end: "stopped", walFileBytes: "1MiB"},
		recorder{kind: forksKind, nodes: 3, end: "killed", walFileBytes: "1MiB"})
	eachRecordingOf(t, forksKind, describedSuffix, func(t *testing.T, r recording) {
		want, dir := strings.Split(r.want, sectionBreak), r.dir
		must(t, errors.Join(checkLines(want[0], "truncated-0 0-73,", "topic truncated-unmirrored-"),
			checkLines(want[1], "drilled-0 0-73,")))
		r.dir = filepath.Join(dir, east)
		source := r.start(t, expectFiles(t, 1, r.dir, "node*.toml")...)
		source.awaitDescription(want[0], false)
		r.dir, r.network = filepath.Join(dir, west), source.Network
		standby := r.start(t, expectFiles(t, 1, r.dir, "node*.toml")...)
		standby.awaitDescription(want[1], false)

		source.expectRefusal(kerr.PolicyViolation, "truncated")
		source.expectRefusal(kerr.NotEnoughReplicas, "fenced")
		here := standby.filler()
		must(t, errors.Join(here.write(here.client, "truncated", 1, 1, 1),
			here.changeMirror(api.Change{Action: api.Discard, Topics: []string{"drilled"}})))
		standby.awaitLines("drilled-0 0-75,")
		source.awaitLines("truncated-0 0-74,")
	})
}

func (r recorder) writeForks(t *testing.T) {
	s := sites{east: r.newFiller(t, 1), west: r.newFiller(t, r.nodes)}
	for _, step := range []func() error{s.followWithCuts, s.fork, s.east.changeMetadataOften, s.west.changeMetadataOften} {
		must(t, s.west.run(t.Context(), func() error {
			s.east.ctx = s.west.ctx
			return step()
		}))
	}
	described := settledDescription(s.east.cluster, s.east.endpoint, false) + sectionBreak +
		settledDescription(s.west.cluster, s.west.endpoint, false)
	r.endNodes(t, s.west.cluster)
	now, files := r.endNodes(t, s.east.cluster), t.TempDir()
	must(t, copyRelocatable(s.east.dir, filepath.Join(files, east)))
	must(t, copyRelocatable(s.west.dir, filepath.Join(files, west)))
	r.save(t, files, now+described)
}

func (s sites) followWithCuts() (err error) {
	f := s.east
	for _, name := range []string{"drilled", "truncated", "fenced"} {
		err = errors.Join(err, f.create(name, 1, 1, kept()), f.write(f.client, name, 1, 10, checkpointed))
	}
	return errors.Join(err, s.west.commands("mirror add east --cuts --except _schemas --without acls,users --yes --from "+
		f.endpoint.kafka, "mirror status --wait 2m"))
}

// fork has each cluster write records that the other one lacks. The drill comes last, since it bars a failover.
func (s sites) fork() error {
	diverge := func(topic string) error {
		return errors.Join(s.east.write(s.east.client, topic, 1, 10, 5), s.west.write(s.west.client, topic, 1, 10, 3))
	}
	err := s.west.until("a cut", func() error {
		return s.west.command("mirror failover east fenced --consistent --abandon-source --yes")
	})
	if err = errors.Join(err, s.west.command("mirror failover east truncated --as-is --no-fence --yes")); err != nil {
		return err
	}
	err = errors.Join(diverge("truncated"), s.east.commands(
		"mirror reverse west truncated --except _schemas --without acls,users --yes --from "+s.west.endpoint.kafka,
		"mirror status --wait 2m"), s.west.command("mirror failover east drilled --drill --yes"))
	if err != nil {
		return err
	}
	return diverge("drilled")
}
