package imports

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/finished"
	"github.com/chronik-go/chronik/internal/requests"
)

func (s side) startShareGroup(name, topic string, at int64) {
	s.t.Helper()
	var plan groupPlan
	plan.commit.AddOffset(topic, 0, at, -1)
	s.must(s.changeShareStarts(s.ctx, &group{Name: name}, plan))
}

func (s side) configsOfGroups() groupConfigs {
	s.t.Helper()
	found, _, err := s.groupConfigs(s.ctx)
	s.must(err)
	return found
}

func TestShareGroupsKeepTheirStartOffsetsAndConfigs(t *testing.T) {
	testMove(t, func(m move) {
		set := func(s side, key string, value *string) {
			s.must(s.setGroupConfig(s.ctx, "workers", key, value))
			awaitConfigs()
		}
		m.from.create("jobs")
		m.from.put("jobs", 0, "a=1", "b=2", "c=3")
		set(m.to, kafkaconfig.ShareIsolation, new("read_uncommitted"))
		set(m.from, kafkaconfig.ShareIsolation, new("read_committed"))
		for _, round := range []struct {
			start       int64
			renewals    *string
			at, configs string
		}{
			{2, new("false"), "2", " share.renew.acknowledge.enable:false"},
			{1, new("true"), "1", " share.renew.acknowledge.enable:true"},
			{3, nil, "3", ""},
		} {
			m.from.startShareGroup("workers", "jobs", round.start)
			set(m.from, kafkaconfig.ShareRenewals, round.renewals)
			m.contains(m.imports(Command{}), "1 group has its positions", "keeps its own share.isolation.level")
			m.equal(offsetIn(m.to.shareStarts(m.to.ctx, "workers", nil).Fetched, "jobs", 0).At, round.at)
			m.equal(m.to.configsOfGroups()["workers"], "map[share.isolation.level:read_uncommitted"+round.configs+"]")
		}
	})
}

func TestShareGroupsKeepTheirFinishedRanges(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("jobs")
		m.from.put("jobs", 0, "a=1", "b=2", "c=3", "d=4", "e=5")
		for _, round := range []struct {
			side              side
			start, first, end int64
			want              string
		}{
			{m.from, 1, 2, 3, "1 [{2 3}]"},
			{m.to, 1, 4, 5, "1 [{2 3} {4 5}]"}, // Workers of the new cluster have finished a job.
			{m.from, 3, 0, 0, "3 [{4 5}]"},
			{m.from, 0, 1, 2, "0 [{1 2}]"}, // The group was reset in the source.
		} {
			var plan groupPlan
			ranges := finished.Of(finished.Range{Start: round.first, End: round.end})
			plan.commit.Add(kadm.Offset{Topic: "jobs", At: round.start, Metadata: string(ranges)})
			round.side.must(round.side.changeShareStarts(round.side.ctx, &group{Name: "workers"}, plan))
			m.imports(Command{})
			got := offsetIn(m.to.shareStarts(m.to.ctx, "workers", requests.Known{}).Fetched, "jobs", 0)
			m.equal(fmt.Sprint(got.At, finishedIn(got).List()), round.want)
		}
	})
}

func TestFinishedRangesEndWithWhatWasCompared(t *testing.T) {
	r := &run{shares: map[string]error{"workers": nil}}
	r.Topics = []*work{{parts: []part{{compared: 4}}}}
	var there kadm.OffsetResponses
	there.Add(kadm.OffsetResponse{Offset: kadm.Offset{Metadata: string(finished.Of(finished.Range{Start: 2, End: 9}))}})
	if got := finishedIn(r.planGroup("workers", there, nil).commit[""][0]).List(); fmt.Sprint(got) != "[{2 4}]" {
		t.Errorf("got %v", got)
	}
}

func TestAShareGroupWithUnknownStartOffsetsBeginsAtTheLogStart(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("jobs")
		r := m.begin(Command{})
		r.shares = map[string]error{"workers": kerr.UnsupportedVersion}
		m.to.must(r.finish(m.to.ctx))
		awaitConfigs()
		m.equal(m.to.configsOfGroups(), "map[workers:map[share.auto.offset.reset:earliest]]")
	})
}

func TestAShareGroupWithUnknownConfigsBeginsNewPartitionsAtTheLogStart(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("jobs")
		m.from.startShareGroup("workers", "jobs", 0)
		m.from.must(m.from.setGroupConfig(m.from.ctx, "workers", kafkaconfig.ShareRenewals, new("false")))
		onlyOffsets := kadm.NewACLs().Allow("User:ANONYMOUS").AllowHosts("*").Groups("workers").
			ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpDescribe)
		created, err := m.from.admin.CreateACLs(m.from.ctx, onlyOffsets)
		m.from.must(err, created[0].Err)
		m.contains(m.imports(Command{Without: []string{aclsPart}}), "configs of groups are not all copied")
		m.equal(m.to.configsOfGroups(), "map[workers:map[share.auto.offset.reset:earliest]]")
	}, func(c *config.Config) { c.Access.SuperUsers, c.Access.OpenUnruled = "", true })
}
