package policy

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

const (
	withSASL = "sasl = ['SCRAM-SHA-512']"
	withTLS  = "tls = { cert = '/private/cert', key = '/private/key' }"
)

var (
	bare     = file{"bind.kafka": ""}
	secured  = listener(withSASL + ", " + withTLS)
	both     = secured.With(file{"bind.kafka": "node:9092"})
	featured = settingfiles.AllFeatures("http://private", "/private/keys", "/private/cert", "/private/key",
		"/private/ca").With(file{"admin.api_key": "private-key", "access.token_secret": "private-token-secret",
		keyAgeKeyFile: "/private/age"})
)

func listener(fields string) file {
	return bare.With(file{"listeners": "[{ name = 'clients', bind = 'node:9093', " + fields + " }]"})
}

func TestANodeWithoutAFeatureIsRefusedOrExcluded(t *testing.T) {
	deviations := map[string][]file{
		"admin.api_key": {{"admin.api_key": ""}}, "access.token_secret": {{"access.token_secret": ""}},
		keyAgeKeyFile: {{keyAgeKeyFile: ""}},
	}
	_, required := settingfiles.OfClusterScope(t)
	for _, feature := range required {
		deviations[feature.Key] = feature.Deviations()
	}
	for key, changes := range deviations {
		for _, change := range changes {
			c := newCluster(t, featured, featured, featured)
			contains(t, c.admit(4, featured.With(change)), key+" = ")
			if err := c.admit(3, featured.With(change)); err != nil {
				t.Errorf("a member is refused: %v", err)
			}
			c.start(3, featured.With(change))
			problems, _ := c.state(1).Report(c.image)
			contains(t, problems, "node 3 gets no leaders")
			contains(t, problems, key+" = ")
			for _, port := range []string{AdminPort, RegistryPort} {
				if closed := c.state(3).Closed(port) != ""; closed != strings.HasPrefix(key, port) {
					t.Errorf("%v: the port %s is closed: %v", change, port, closed)
				}
			}
			if c.start(3, featured); c.image.Excluded(3) {
				t.Errorf("%v: the node stays excluded", change)
			}
		}
	}
}

func TestOnlyWeakerListenersClose(t *testing.T) {
	for name, test := range map[string]struct {
		lines              file
		closed             string
		admitted, excluded bool
	}{
		"the same":          {secured, "", true, false},
		"a further one":     {both, "", true, false},
		"the default":       {bare, config.DefaultListener, false, true},
		"plaintext":         {nil, config.DefaultListener, false, true},
		"no TLS":            {listener(withSASL), "clients", false, true},
		"no login":          {listener(withTLS), "clients", false, true},
		"another mechanism": {listener("sasl = ['PLAIN'], " + withTLS), "", false, true},
		"none":              {file{"bind.kafka": "off"}, "", true, true},
	} {
		c := newCluster(t, secured, secured)
		c.start(2, test.lines)
		state, err := c.state(2), c.admit(3, test.lines)
		if strings.Join(state.WeakListeners, ",") != test.closed || (state.NotReady() == nil) != (name != "the default") ||
			(err == nil) != test.admitted || c.image.Excluded(2) != test.excluded {
			t.Errorf("%s: closes %q, excluded %v, admission %v", name, state.WeakListeners, c.image.Excluded(2), err)
		}
	}
}

func TestThePrintedLinesAdmitTheNode(t *testing.T) {
	c := newCluster(t, both.With(file{"remote.url": "/bucket", "admin.api_key": "key"}))
	_, lines, _ := strings.Cut(fmt.Sprint(c.admit(2, nil)), "\n")
	text := "bind.kafka = 'node:9092'\n" + strings.ReplaceAll(lines, "HOST:PORT", "node:9093")
	settings, _, err := config.Load(config.Source{Path: "a.toml", Text: []byte(text)})
	if err = errors.Join(err, c.state(1).Policy.Admit(2, Declare(&settings))); err != nil {
		t.Errorf("%v\n%s", err, text)
	}
}

func TestHTTPListenersThatNobodyReachesNeedNoCertificate(t *testing.T) {
	c := newCluster(t, file{"admin.tls.cert": "/cert", "admin.tls.key": "/key"})
	for bind, want := range map[string]bool{"off": true, "127.0.0.1:10000": true, "0.0.0.0:10000": false} {
		if err := c.admit(2, file{"bind.metrics": bind}); (err == nil) != want {
			t.Errorf("%s: got %v", bind, err)
		}
	}
}

func TestOnlyANamedListenerReplacesTheProtectedOne(t *testing.T) {
	c := newCluster(t, secured, secured)
	c.start(1, bare)
	c.start(2, bare)
	contains(t, c.state(2).NotReady(), "set bind.kafka")
	c.start(1, nil)
	c.start(2, nil)
	if err := errors.Join(c.state(1).NotReady(), c.state(2).NotReady(), c.admit(3, nil)); err != nil {
		t.Error(err)
	}
}

func TestAnIssuerInThePlaceOfTheClustersIsNotTrusted(t *testing.T) {
	c := newCluster(t, guarded, guarded)
	c.start(2, guarded.With(file{keyIssuer: "another"}))
	contains(t, c.state(2).Issuer("another").RequiredClaims, untrustedIssuer)
	c.start(2, guarded.With(file{"issuers": "[{ issuer = 'another', jwks = '/keys', audience = 'b' }]"}))
	if further := c.state(2).Issuer("another"); further.RequiredClaims != "" || further.Audience != "b" {
		t.Errorf("a further issuer has %+v", further)
	}
}

func TestAFailingBucketExcludesANodeUnlessItFailsForAll(t *testing.T) {
	c := newCluster(t, featured, featured)
	for at, want := range []bool{true, false} {
		id := int32(at + 1)
		c.views[id].Hear(func(heard *Heard) { heard.Bucket = BucketFailing })
		if c.settle(id); c.image.Excluded(1) != want || c.image.Excluded(2) {
			t.Errorf("with %d failing nodes, %v are excluded", id, c.state(1).Policy.excluded())
		}
	}
}

func TestNoNodeIsExcludedForAnOutageOfTheBucket(t *testing.T) {
	c := newCluster(t, featured, featured, featured)
	c.views[1].Hear(func(heard *Heard) { heard.Bucket = BucketFailing })
	c.settle(1)
	c.views[2].Hear(func(heard *Heard) { heard.Bucket = BucketOwned })
	c.settle(2)
	for _, outage := range []bool{false, true, false} {
		c.views[3].Hear(func(heard *Heard) { heard.Bucket, heard.Outage = BucketOwned, outage })
		if c.settle(3); c.image.Excluded(1) == outage || c.image.Excluded(3) || !c.state(3).Policy.OwnsBucket(2) {
			t.Errorf("with the outage %t, %v are excluded", outage, c.state(3).Policy.excluded())
		}
	}
}

func TestARemovalCompletesAChangeOfFeatures(t *testing.T) {
	c, changed := newCluster(t, both, both), secured.With(file{"remote.url": "/bucket"})
	c.start(1, changed)
	c.remove(2)
	if err := c.admit(3, changed); err != nil {
		t.Errorf("the file of the only member is refused: %v", err)
	}
	contains(t, c.admit(3, both), "remote.url")
}

func TestTheStatusDoesNotLureIntoOpeningAPort(t *testing.T) {
	c := newCluster(t, both, both, both)
	c.start(3, secured)
	problems, _ := c.state(1).Report(c.image)
	contains(t, problems, "that listener has no TLS and no login")
}

func TestTheStatusShowsNoPlaceholderAsAValue(t *testing.T) {
	c := newCluster(t, nil, nil, nil)
	c.start(3, file{"admin.api_key": "private-key"})
	_, warnings := c.state(1).Report(c.image)
	contains(t, warnings, "admin.api_key is set only on node 3")
}
