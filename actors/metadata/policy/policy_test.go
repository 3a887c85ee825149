package policy

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

func TestExactlyTheSettingsOfClusterScopeHaveARuleOrAreFeatures(t *testing.T) {
	scopes := map[string]string{}
	for _, setting := range config.Settings() {
		scopes[setting.Key] = setting.Scope
		_, ruled := rules[setting.Key]
		_, feature := featureKeys[setting.Key]
		if setting.Scope == config.ClusterScope && ruled == (feature || setting.Key == keyIssuer) {
			t.Errorf("%s needs either the tag stricter or an entry in featureKeys", setting.Key)
		}
	}
	for key, r := range rules {
		if scopes[key] != config.ClusterScope || r.guards && r.stricter == nil {
			t.Errorf("%s has the scope %q and the rule %+v", key, scopes[key], r)
		}
	}
	for key, placeholder := range featureKeys {
		if scopes[key] == "" || (scopes[key] == config.ClusterScope) != (placeholder == "") {
			t.Errorf("%s has the scope %q and the placeholder %q", key, scopes[key], placeholder)
		}
	}
}

// guarded turns on what other settings depend on.
var guarded = settingfiles.Issuer("/keys").With(file{keyACLs: "true", keyRequireLogin: "true"})

func TestEachSettingHasOneValue(t *testing.T) {
	settings, _ := settingfiles.OfClusterScope(t)
	for _, s := range settings {
		t.Run(s.Key, func(t *testing.T) {
			strict, weak := guarded.With(file{s.Key: s.Strict.Text}), guarded.With(file{s.Key: s.Weak.Text})
			lacking := settingfiles.Issuer("/keys")
			check := func(c *cluster, want settingfiles.Value) {
				t.Helper()
				if c.applies(s.Key, want.Text); s.Kafka != "" {
					c.describes(s.Kafka, want.Kafka)
				}
			}
			check(newCluster(t, weak, weak, lacking), s.Weak)
			check(newCluster(t, weak, strict, strict), s.Strict)
			c := newCluster(t, strict, strict)
			for _, lines := range []file{weak, lacking, weak} {
				c.start(3, lines)
				check(c, s.Strict)
			}
			c.start(2, weak)
			check(c, s.Strict)
			c.start(1, weak)
			check(c, s.Weak)
			if c.start(3, strict); s.Unordered {
				check(c, s.Weak)
			} else {
				check(c, s.Strict)
			}
		})
	}
}

// In these scripts, "2=1d>30d" starts node 2 with the value 1d, after which the cluster applies 30d. No value
// leaves the line out, and "gone" removes the node.
func TestValuesFollowTheFiles(t *testing.T) {
	for name, test := range map[string]struct{ key, files, script string }{
		"a joiner does not weaken the default":          {retentionTime, ",", "3=1d>7d 3=1d>7d 3=2d>7d 1=>7d"},
		"a joiner does not change an unordered default": {"topics.partitions", ",", "3=4>1 1=4>1 2=4>4"},
		"a new line needs all files":                    {retentionTime, ",,", "1=1d>7d 2=1d>7d 3=1d>1d"},
		"a change needs the files that name it":         {retentionTime, "30d,30d,", "1=1d>30d 2=1d>1d"},
		"the value outlives its node":                   {retentionTime, ",30d", "2=gone>30d 1=>30d 3=1d>30d"},
		"a removal does not weaken":                     {retentionTime, "1d,30d", "2=gone>30d 1=1d>30d"},
		"a lost line deletes nothing":                   {retentionTime, "30d,30d", "1=>30d 2=>30d 1=7d>30d 2=7d>7d"},
		"a lost line allows nothing":                    {keyACLs, "true", "1=>true 1=false>false"},
		"a lost line keeps the backups":                 {"remote.backup_interval", "30s", "1=>30s"},
		"a stricter default returns":                    {retentionTime, "1d,1d", "1=>1d 2=>7d"},
		"a harmless default returns":                    {"topics.partitions", "4,4", "1=>4 2=>1"},
		"the default of a token rule returns":           {"oauth.scope", "read,read", "1=>read 2=>"},
		"a removal undoes a misspelling":                {keySuperUsers, "User:a,User:a", "2=User:b> 2=gone>User:a"},
		"a super user is replaced": {keySuperUsers, "User:a,User:a",
			"1=User:b;User:a>User:a 2=User:a;User:b>User:a;User:b 1=User:b>User:b"},
	} {
		t.Run(name, func(t *testing.T) {
			var files []file
			for value := range strings.SplitSeq(test.files, ",") {
				files = append(files, guarded.With(file{test.key: value}))
			}
			c := newCluster(t, files...)
			for step := range strings.FieldsSeq(test.script) {
				t.Log(step)
				value, want, _ := strings.Cut(step[2:], ">")
				if id := int32(step[0] - '0'); value == "gone" {
					c.remove(id)
				} else {
					c.start(id, guarded.With(file{test.key: value}))
				}
				c.applies(test.key, want)
			}
		})
	}
}

func TestSuperUsersReturnWithTheOnlyFileThatNamesThem(t *testing.T) {
	complete := file{keyACLs: "true", keySuperUsers: "User:ann"}
	c := newCluster(t, complete, nil, nil)
	c.start(1, nil)
	c.start(1, complete)
	c.applies(keySuperUsers, "User:ann")
}

func TestAJoinerCannotLockTheSuperUsersOut(t *testing.T) {
	c := newCluster(t, file{keyACLs: "true", keySuperUsers: "User:ann"})
	contains(t, c.admit(2, file{keySuperUsers: "User:bob"}), "no entry in common")
}

func TestTheFirstNodeWithACLsBringsItsExceptions(t *testing.T) {
	for _, before := range []file{nil, {keyACLs: "false", keyOpenUnruled: "false", keySuperUsers: "User:old"}} {
		c := newCluster(t, before, before, before)
		after := file{keyACLs: "true", keyOpenUnruled: "true", keySuperUsers: "User:ann"}
		for id := range int32(3) {
			c.start(id+1, after)
			for key, want := range after {
				c.applies(key, want)
			}
		}
	}
}

func TestAProgramNamesWhatItHasNamedBefore(t *testing.T) {
	c, settings := newCluster(t, file{keyACLs: "true"}), config.Default()
	if _, err := settings.Complete(); err != nil {
		t.Fatal(err)
	}
	c.register(settings, false)
	c.settle(1)
	c.applies(keyACLs, "false")
}

func TestAnUpgradeDeletesNoMoreThanAnyNodeDid(t *testing.T) {
	short := file{retentionTime: "1d", "remote.url": "/bucket"}
	unstored(t, false, short, short, short).introduce().applies(retentionTime, "1d")
	c := unstored(t, false, short, short, nil)
	c.applies(retentionTime, "unlimited")
	c.introduce().applies(retentionTime, "7d")
	contains(t, c.state(3).Missing, "remote.url")
}

func TestTheStatusNamesNodesAndValues(t *testing.T) {
	strict := file{keyACLs: "true", retentionTime: "30d"}
	c := newCluster(t, strict, strict, nil)
	if problems, warnings := c.state(3).Report(c.image); len(problems)+len(warnings) > 0 {
		t.Errorf("inheriting is reported: %q, %q", problems, warnings)
	}
	c.start(3, file{keyACLs: "false", retentionTime: "1d"})
	problems, warnings := c.state(2).Report(c.image)
	contains(t, problems, `access.acls is "false" on node 3 and "true" on nodes 1, 2`)
	contains(t, warnings, `"1d" on node 3 and "30d" on nodes 1, 2, and the cluster applies "30d"`)
}

func randomFile(random *rand.Rand, settings []settingfiles.Inheritable) file {
	lines := settingfiles.Issuer("/keys").With([]file{nil, bare, secured, both}[random.IntN(4)])
	for _, s := range settings {
		if choice := random.IntN(4); choice < 2 {
			lines[s.Key] = []string{s.Strict.Text, s.Weak.Text}[choice]
		}
	}
	return lines
}

// Each step also checks in cluster.settle that With is idempotent and that the nodes converge.
func TestRandomFilesConvergeAndNoJoinerWeakens(t *testing.T) {
	settings, _ := settingfiles.OfClusterScope(t)
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			c := newCluster(t, randomFile(random, settings), randomFile(random, settings))
			for joiner := int32(3); joiner < 20; joiner++ {
				before, members := c.state(1).Policy, Members(c.image)
				switch member := members[random.IntN(len(members))]; {
				case random.IntN(2) == 0:
					c.start(member, randomFile(random, settings))
				case len(members) > 2 && member != 1:
					c.remove(member)
					c.isNoWeakerThan(before, func(r rule) bool { return !r.guards || r.separator != "" })
				default:
					c.start(joiner, randomFile(random, settings))
					c.isNoWeakerThan(before, func(rule) bool { return false })
					if now := c.state(1).Policy.Required; !slices.Equal(now, before.Required) {
						t.Errorf("node %d has changed the features from %v to %v", joiner, before.Required, now)
					}
				}
				for _, s := range settings {
					if !rules[s.Key].grows { // These are read as broker configs.
						c.applies(s.Key, c.state(1).Config.Get(s.Key))
					}
				}
			}
		})
	}
}

func (c *cluster) isNoWeakerThan(before *Policy, except func(rule) bool) {
	c.Helper()
	for key, r := range rules {
		if _, given := before.given(key); r.grows && !given || r.under != "" && before.value(r.under) == "false" {
			continue
		}
		if strings.HasPrefix(key, oauthPrefix) {
			key = issuerKey(key, "issuer")
		}
		was, now := before.value(key), c.state(1).Policy.value(key)
		if was != now && !except(r) && (r.stricter == nil || r.stricter(was, now) != now) {
			c.Errorf("%s has changed from %q to %q", key, was, now)
		}
	}
}

func TestADroppedValueReturnsAfterATypo(t *testing.T) {
	complete := file{keyACLs: "true", keySuperUsers: "User:admin"}
	c := newCluster(t, complete, nil, nil)
	c.start(1, nil)
	c.start(1, complete.With(file{keySuperUsers: "User:admn"}))
	c.applies(keySuperUsers, "")
	c.start(1, complete)
	c.applies(keySuperUsers, "User:admin")
}
