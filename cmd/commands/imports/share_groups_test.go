package imports

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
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
