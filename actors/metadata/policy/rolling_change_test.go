package policy

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

// roll restarts node by node with another file. Each node has to be ready, and afterwards nothing is closed.
// between is called while the files differ.
func (c *cluster) roll(lines file, between func(*State)) {
	c.Helper()
	for id := int32(len(c.views)); id > 0; id-- {
		c.start(id, lines)
		if err := c.state(id).NotReady(); err != nil {
			c.Fatalf("node %d with %v: %v", id, lines, err)
		}
		if id > 1 {
			between(c.state(id))
		}
	}
	for id := range c.views {
		s := c.state(id)
		if len(s.WeakListeners) > 0 || c.image.Excluded(id) || !slices.Equal(s.Policy.Required, s.Own.Features) {
			c.Fatalf("node %d with %v closes %q, and the cluster requires %v", id, lines, s.WeakListeners, s.Policy.Required)
		}
	}
}

func TestEachFeatureIsChangedAndRevertedNodeByNode(t *testing.T) {
	changes := map[string][]file{"admin.api_key": {{"admin.api_key": ""}}, "access.token_secret": {{"access.token_secret": ""}}}
	changes[keyAgeKeyFile] = []file{{keyAgeKeyFile: ""}}
	for _, port := range []string{AdminPort, RegistryPort} {
		without := file{}
		for _, key := range []string{"cert", "key", "ca", "clients", "names"} {
			without[port+"tls."+key] = ""
		}
		changes[port+"tls.cert"] = []file{without}
	}
	_, required := settingfiles.OfClusterScope(t)
	for _, feature := range required {
		changes[feature.Key] = feature.Deviations()
	}
	for _, key := range append(slices.Sorted(maps.Keys(featureKeys)), keyIssuer) {
		usual := featured
		if strings.HasPrefix(key, Directory) {
			if usual = featured.With(settingfiles.Directory); usual[key] == "" {
				usual = usual.With(settingfiles.OtherDirectory[key])
			}
			changes[key] = []file{{}}
			for line := range usual {
				changes[key][0][line] = featured[line]
			}
		}
		if strings.HasPrefix(key, Kerberos) {
			usual, changes[key] = featured.With(settingfiles.Kerberos), []file{{key: ""}}
		}
		if len(changes[key]) == 0 {
			t.Errorf("no change of %s is tested", key)
		}
		for _, change := range changes[key] {
			c := newCluster(t, usual, usual)
			c.roll(usual.With(change), func(s *State) { contains(t, s.Missing, key) })
			c.roll(usual, func(*State) {})
		}
	}
}

func TestEachListenerIsChangedAndRevertedNodeByNode(t *testing.T) {
	const mutual = "tls = { cert = '/cert', key = '/key', ca = '/ca', clients = 'required', names = 'DEFAULT' }"
	kinds := []struct {
		fields string
		protection
	}{
		{"sasl = []", protection{}}, {withSASL, protection{logins: 1}}, {"sasl = ['PLAIN']", protection{logins: 1}},
		{withTLS, protection{tls: true}}, {mutual, protection{true, 1}}, {mutual + ", " + withSASL, protection{true, 2}},
	}
	main := file{"bind.kafka": "node:9092"}
	if testing.Short() {
		kinds = kinds[:2]
	}
	for _, from := range kinds {
		change := func(before, after file, closes bool) {
			c := newCluster(t, before, before)
			c.roll(after, func(s *State) {
				if len(s.WeakListeners) > 0 != closes {
					t.Errorf("from %v to %v: closes %q", before, after, s.WeakListeners)
				}
			})
			c.roll(before, func(*State) {})
		}
		before := listener(from.fields)
		change(main, before.With(main), false)
		change(before, main, from.protection != protection{})
		for _, to := range kinds {
			renamed := bare.With(file{"listeners": "[{ name = 'other', bind = 'node:9093', " + to.fields + " }]"})
			change(before, renamed, to.weakerThan(from.protection))
			change(before, listener(to.fields), to.weakerThan(from.protection))
			change(before.With(main), listener(to.fields).With(main), to.weakerThan(from.protection))
		}
	}
}

func TestOnlyACommandLetsTheDefaultListenerReturn(t *testing.T) {
	c, unset := newCluster(t, bare, bare, bare), Change{Key: KeyListeners, Unset: true}
	for range 2 { // The command holds for one rollback.
		c.roll(secured, func(*State) {})
		_, err := c.views[1].Plan(unset)
		contains(t, err, "no node keeps its default listener closed")
		c.start(3, bare)
		contains(t, c.state(3).NotReady(), "config unset listeners")
		contains(t, c.change(unset).Before.Value, "clients")
		c.roll(bare, func(*State) {})
	}
}
