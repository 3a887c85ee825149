package policy

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

func TestARestoreFillsInSettingsAndWeakensNone(t *testing.T) {
	const issuer = "https://login.example"
	set := func(key, value string) Saved { return Saved{Key: key, Value: value, Origin: FromCommand} }
	acls, ann := set(keyACLs, "true"), set(keySuperUsers, "User:ann")
	for name, c := range map[string]struct {
		file  map[string]string
		saved []Saved
		want  string // the keys that are restored, skipped, weaker and withheld
	}{
		"an older backup":  {nil, nil, "[] [] [] []"},
		"ACLs":             {nil, []Saved{acls, ann}, "[access.acls access.super_users] [] [] []"},
		"a login":          {nil, []Saved{set(keyRequireLogin, "true")}, "[admin.require_login] [] [] []"},
		"more super users": {map[string]string{keyACLs: "true"}, []Saved{ann}, "[] [access.super_users] [] []"},
		"named here":       {map[string]string{keyACLs: "false"}, []Saved{acls}, "[] [access.acls] [access.acls] []"},
		"from a file":      {nil, []Saved{{keyACLs, "", "true", FromFiles}}, "[] [] [access.acls] []"},
		"inherited":        {nil, []Saved{{"log.retention_time", "", "unlimited", Inherited}}, "[log.retention_time] [] [] []"},
		"less retention":   {nil, []Saved{set("log.retention_time", "1h")}, "[] [log.retention_time] [] [log.retention.ms]"},
		"too few nodes":    {nil, []Saved{{keyReplication, "", "3", Inherited}}, "[] [replication_factor] [] []"},
		"unusable":         {nil, []Saved{set("new", "1"), set("remote.lag", "soon")}, "[] [new remote.lag] [remote.lag] []"},
		"a token rule":     {nil, []Saved{{"oauth.scope", issuer, "a", FromCommand}}, "[oauth.scope " + issuer + "] [] [] []"},
		"another issuer":   {nil, []Saved{{"oauth.scope", "b", "a", FromCommand}}, "[] [oauth.scope b] [] []"},
	} {
		own := Declaration{Values: c.file, Features: []Feature{{Key: keyIssuer, Value: issuer}}}
		s := &State{Policy: Found(map[int32]Declaration{1: own}), Config: config.Default(), revision: "1"}
		for attempt := range 2 {
			r := s.Restore(image.New(), c.saved)
			got := fmt.Sprint(keysOfPhrases(r.Restored), keysOfPhrases(r.Skipped), keysOfPhrases(r.Weaker), r.Omitted)
			if got != c.want || r.Changed != (attempt == 0 && r.Restored != nil) || r.State.Err != nil {
				t.Errorf("%s, attempt %d: got %+v, want %s", name, attempt, r, c.want)
			}
			s = r.State
			s.Policy = s.Policy.With(1, own) // The node restarts.
			for _, saved := range c.saved {
				if kept := slices.Contains(s.Save(image.New()), saved); kept != (r.Restored != nil) {
					t.Errorf("%s: got %t for whether the next backup has %v", name, kept, saved)
				}
			}
		}
	}
}

func TestARestoreAsksForNoMoreReplicasThanThereAreNodes(t *testing.T) {
	s := &State{Policy: Found(map[int32]Declaration{1: {}}), Config: config.Default(), revision: "1"}
	for key, r := range rules {
		if !r.grows {
			continue
		}
		for _, origin := range []string{FromCommand, Inherited} {
			plan := s.Restore(image.New(), []Saved{{Key: key, Value: "2", Origin: origin}})
			isDynamic := origin == FromCommand && r.isDynamic()
			if !slices.Equal(plan.Skipped, []string{key + "=2 (this cluster has too few nodes)"}) ||
				plan.Changed || slices.Contains(plan.Omitted, r.kafka) != isDynamic {
				t.Errorf("%s, %s: got %+v, want it left out", key, origin, plan)
			}
		}
	}
}

func keysOfPhrases(phrases []string) (keys []string) {
	for _, phrase := range phrases {
		key, _, _ := strings.Cut(phrase, "=")
		keys = append(keys, key)
	}
	return keys
}
