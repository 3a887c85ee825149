package join

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

// The tests of this file are generated from config.Settings. A node deviates in all inheritable settings at
// once, which needs few clusters. The tests of package policy take the settings one by one.

// choice picks one of the test values of a setting.
type choice func(settingfiles.Inheritable) settingfiles.Value

func strictValue(s settingfiles.Inheritable) settingfiles.Value { return s.Strict }
func weakValue(s settingfiles.Inheritable) settingfiles.Value   { return s.Weak }

// generatedFiles returns files with the strict value of each setting, with the weak one, and with none.
func (w *world) generatedFiles() (strict, weak, lacking file) {
	_, jwks := w.newIssuer()
	lacking = settingfiles.Issuer(jwks)
	strict, weak = lacking.With(), lacking.With()
	settings, _ := settingfiles.OfClusterScope(w)
	for _, s := range settings {
		strict[s.Key], weak[s.Key] = s.Strict.Text, s.Weak.Text
	}
	return strict, weak, lacking
}

func (w *world) allApply(when string, pick choice) {
	w.Helper()
	settings, _ := settingfiles.OfClusterScope(w)
	for _, n := range w.nodes {
		shown, described := n.shownSettings(), n.brokerConfigs()
		for _, s := range settings {
			if got := (settingfiles.Value{Text: shown[s.Key], Kafka: described[s.Kafka]}); got != pick(s) {
				w.Errorf("%s: %s has %s = %+v, want %+v", when, n.Hostname, s.Key, got, pick(s))
			}
		}
	}
}

func (n *node) shownSettings() map[string]string {
	var shown admin.NodeConfig
	if status, body := n.getLocally("/admin/config"); json.Unmarshal(body, &shown) != nil {
		n.w.Fatalf("%s answers %d %s", n.Hostname, status, body)
	}
	values := map[string]string{}
	for _, setting := range shown.Settings {
		values[setting.Key] = setting.Value
	}
	return values
}

func (n *node) brokerConfigs() map[string]string {
	response, err := n.Request(&kmsg.DescribeConfigsRequest{
		Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(n.NodeID)},
		},
	})
	n.w.must(err)
	values := map[string]string{}
	for _, described := range response.(*kmsg.DescribeConfigsResponse).Resources[0].Configs {
		if described.Value != nil {
			values[described.Name] = *described.Value
		}
	}
	return values
}

func TestPolicyGivesEachSettingOneValueAcrossRestarts(t *testing.T) {
	inWorld(t, func(w *world) {
		strict, weak, lacking := w.generatedFiles()
		peers := asPeers(3)
		all := w.serveFiles(peers.With(weak), peers.With(strict), peers.With(strict))
		w.allApply("an initial voter differs", strictValue)
		all[0].restartWith(peers, lacking)
		w.allApply("a member lacks the lines", strictValue)
		for _, n := range all[:2] {
			n.restartWith(peers, weak)
			w.allApply(n.Hostname+" is weaker", strictValue)
		}
		all[2].restartWith(peers, weak)
		w.allApply("all files are weaker", weakValue)
		all[1].restartWith(peers, strict)
		w.allApply("a member is stricter", func(s settingfiles.Inheritable) settingfiles.Value {
			if s.Unordered {
				return s.Weak
			}
			return s.Strict
		})
	})
}

func TestPolicyGivesEachSettingOneValueAfterAJoin(t *testing.T) {
	for _, test := range [][2]string{{"strict", "lacking"}, {"weak", "lacking"}, {"strict", "weak"}} {
		members, joiner := test[0], test[1]
		t.Run(joiner+" joins "+members, func(t *testing.T) {
			inWorld(t, func(w *world) {
				files := map[string]file{}
				files["strict"], files["weak"], files["lacking"] = w.generatedFiles()
				w.serveFiles(files[members], files[members])
				w.serveFiles(files[joiner])
				w.allApply("after the join", map[string]choice{"strict": strictValue, "weak": weakValue}[members])
			})
		})
	}
}

func TestPolicyRefusesAJoinerForEachSettingThatItCannotInherit(t *testing.T) {
	// Encryption needs an S3 service. This one closes each connection, since an open one would stop virtual time.
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Connection", "close")
		w.WriteHeader(http.StatusForbidden)
	}))
	defer service.Close()
	inWorld(t, func(w *world) {
		ca, dir := authority.New(w, "ca"), w.TempDir()
		cert, key := ca.Issue(authority.Wish{Hosts: []string{"node-1", "node-2", "node-3"}}).Write(w, dir, "http")
		_, jwks := w.newIssuer()
		complete := settingfiles.AllFeatures(service.URL, jwks, cert, key, authority.File(w, dir, "ca.pem", ca.PEM()))
		w.serveFiles(complete.With(asPeers(2)), complete.With(asPeers(2)))
		joiner := w.next()
		_, required := settingfiles.OfClusterScope(w)
		for _, feature := range required {
			for _, deviation := range feature.Deviations() {
				joiner.reads(complete, deviation).fails(fmt.Sprintf("%s = '%s'", feature.Key, feature.Value))
			}
		}
		serve(joiner.reads(complete)) // The bucket refuses the members too.
	})
}
