package main

import (
	"encoding/base64"
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// peerSecret returns the generated secret of a release, or "".
func peerSecret(t *testing.T, release map[string]object) string {
	t.Helper()
	encoded, _ := release["Secret orders-peers"].at("data.CHRONIK_PEER_SECRET").(string)
	secret, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		t.Fatal(err)
	}
	return string(secret)
}

// rollout returns the StatefulSet of a release in its second generation, with a status.
func rollout(release map[string]object, observed, updated int) object {
	set := maps.Clone(release["StatefulSet orders"])
	set["metadata"] = map[string]any{"name": "orders", "generation": 2}
	set["status"] = object{"observedGeneration": observed, "updatedReplicas": updated}
	return set
}

// withoutPeerSecret returns a release whose nodes have no secret, of which the chart knows nothing.
func withoutPeerSecret(t *testing.T) map[string]object {
	return rendered(t, settings("peer_secret = 'none'"))
}

var oneWord = regexp.MustCompile(`^\w{48}$`)

func TestAnInstallationGeneratesAPeerSecretThatOutlivesUpgrades(t *testing.T) {
	release := rendered(t)
	secret := peerSecret(t, release)
	if !oneWord.MatchString(secret) || secret == peerSecret(t, rendered(t)) {
		t.Fatalf("got %q, want a random word", secret)
	}
	for _, name := range []string{"StatefulSet orders", "Job orders-scale"} {
		release[name].expect(t, map[string]any{container + "envFrom.0.secretRef.name": "orders-peers"})
	}
	orphaned := existing(t, release["ConfigMap orders"], release["Secret orders-peers"])
	for what, next := range map[string]map[string]object{
		"an upgrade":            upgraded(t, release, "replicas=5"),
		"a deleted StatefulSet": rendered(t, append(orphaned, "--is-upgrade")...),
	} {
		if got := peerSecret(t, next); got != secret || !samePods(release, next) {
			t.Errorf("%s: got %q, want %q and the same pods", what, got, secret)
		}
	}
	added := append(existing(t, stored("ConfigMap", "kube-root-ca.crt", nil)), "--is-upgrade")
	if got := peerSecret(t, rendered(t, added...)); !oneWord.MatchString(got) {
		t.Errorf("got %q in an upgrade that adds the chart to its parent", got)
	}
	deleted := append(existing(t, release["ConfigMap orders"]), "--is-upgrade")
	if _, refusal := render(t, deleted...); !strings.Contains(refusal, "missing from the Secret orders-peers") {
		t.Errorf("got %q without the Secret", refusal)
	}
}

func TestARunningClusterIsAskedForThePeerSecretOnlyWhenAllPodsHaveIt(t *testing.T) {
	before := withoutPeerSecret(t)
	first := upgraded(t, before, "replicas=3")
	secret, isOptional := strings.CutSuffix(peerSecret(t, first), " none")
	if !isOptional || !oneWord.MatchString(secret) {
		t.Fatalf("got %q, want a word and none", peerSecret(t, first))
	}
	// The hook runs before the Secret exists.
	first["Job orders-scale"].expect(t, map[string]any{container + "envFrom.0.secretRef.optional": true})
	for what, c := range map[string]struct {
		set  object
		want string
	}{
		"a rollout that has not begun": {rollout(first, 1, 3), secret + " none"},
		"an unfinished rollout":        {rollout(first, 2, 2), secret + " none"},
		"a rollback":                   {rollout(before, 2, 3), secret + " none"},
		"a finished rollout":           {rollout(first, 2, 3), secret},
	} {
		next := upgraded(t, first, "replicas=3", c.set)
		restarts := !samePods(first, next)
		if got := peerSecret(t, next); got != c.want || restarts != (c.want == secret) {
			t.Errorf("after %s: got %q, want %q; the pods restart: %v", what, got, c.want, restarts)
		}
	}
}

func TestNoPeerSecretIsGeneratedBesideAnotherChoice(t *testing.T) {
	theirs := stored("Secret", "a", object{"CHRONIK_PEER_SECRET": "bm9uZQ=="})
	for _, flags := range [][]string{
		{offline, settings("peer_secret = 'none'")},
		{offline, settings("peer_tls.cert = '/keys/tls.crt'")},
		{offline, "--set=secrets.values.CHRONIK_PEER_SECRET=none"},
		{offline, "--set=env[0].name=CHRONIK_PEER_TLS_CERT,env[0].value=/keys/tls.crt"},
		{offline, "--set=env[0].name=CHRONIK_PEER_SECRET,env[0].valueFrom.secretKeyRef.name=a"},
		{offline, settings("peer_secret_file = '/keys/peers'")},
		{offline, "--set=env[0].name=CHRONIK_PEER_SECRET_FILE,env[0].value=/keys/peers"},
		{offline, "--set=secrets.peer=a"},
		append(existing(t, theirs), "--set=secrets.settings=a"),
	} {
		if got := fmt.Sprint(rendered(t, flags...)); strings.Contains(got, "orders-peers") {
			t.Errorf("%q: got %s", flags, got)
		}
	}
}

// Without the secret, the first pod that restarts could not connect with the others.
func TestThePeerSecretStaysWhileTLSIsTurnedOn(t *testing.T) {
	both := settings("[peer_tls]\ncert = '/keys/tls.crt'\nallow_plaintext = true")
	if _, refusal := render(t, offline, both); !strings.Contains(refusal, "set secrets.peer") {
		t.Errorf("got %q", refusal)
	}
}

func TestWithoutLookupTheUserNamesThePeerSecret(t *testing.T) {
	for _, values := range []string{"replicas=3", "secrets.settings=a", "secrets.values.CHRONIK_PEER_SECRET="} {
		if _, refusal := render(t, offline, "--set="+values); !strings.Contains(refusal, "set secrets.peer") {
			t.Errorf("%s: got %q", values, refusal)
		}
	}
	release := rendered(t, offline, "--set=secrets.peer=mine")
	for name, want := range map[string]string{
		"StatefulSet orders": "key:CHRONIK_PEER_SECRET name:mine]",
		"Job orders-scale":   "key:CHRONIK_PEER_SECRET name:mine optional:true]",
	} {
		if got := fmt.Sprint(release[name].at(container + "env")); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

func TestTheNotesAskForTheUpgradeThatRequiresThePeerSecret(t *testing.T) {
	running := withoutPeerSecret(t)["StatefulSet orders"]
	running["metadata"] = map[string]any{ // With these, an installation may adopt it.
		"name": "orders", "labels": object{"app.kubernetes.io/managed-by": "Helm"},
		"annotations": object{"meta.helm.sh/release-name": "orders", "meta.helm.sh/release-namespace": "shop"},
	}
	for want, flags := range map[bool][]string{false: existing(t), true: existing(t, running)} {
		flags = append([]string{"install", "orders", chartDir, "--namespace=shop"}, flags...)
		notes, err := exec.Command("helm", flags...).CombinedOutput()
		if err != nil || strings.Contains(string(notes), `repeat this "helm upgrade"`) != want {
			t.Errorf("want the note: %v, got %v and\n%s", want, err, notes)
		}
	}
}

func TestTheChartLeavesTheAccessDefaultsToTheProgram(t *testing.T) {
	for _, value := range []string{"null", "auto", "true"} {
		env := fmt.Sprint(nodes(t, "--set=secureDefaults="+value).at(container + "env"))
		if strings.Contains(env, "CHRONIK_ADMIN_") || strings.Contains(env, "CHRONIK_ACCESS_") {
			t.Errorf("secureDefaults %s: got %s", value, env)
		}
	}
	_, refusal := render(t, "--set=secureDefaults=false")
	if !strings.Contains(refusal, "admin.require_login = false") {
		t.Errorf("got %q, want the settings that replace false", refusal)
	}
}

func TestLoginsWithoutHTTPSNeedAChoiceForMetrics(t *testing.T) {
	const acls, monitor = "access.acls = true\n", "serviceMonitor.enabled=true"
	for _, c := range []struct {
		isRefused        bool
		settings, values string
	}{
		{true, acls, ""},
		{true, openExternal + "sasl = ['PLAIN']", ""},
		{true, openExternal + "tls.clients = 'required'", ""},
		{true, "oauth.client_id = 'console'", ""},
		{true, "[[issuers]]\nclient_id = 'console'", ""},
		{true, openExternal, "secrets.values.CHRONIK_LISTENERS_EXTERNAL_SASL=PLAIN"},
		{true, acls + "admin.require_tls = true", ""},
		{true, acls + "admin.public_metrics = false", monitor},
		{false, openExternal, monitor},
		{false, "access.acls = false", monitor},
		{false, acls + "admin.public_metrics = false", ""},
		{false, acls + "admin.public_metrics = true", monitor},
		{false, acls + "admin.require_tls = false", monitor},
		{false, acls + "admin.require_login = false", monitor},
		{false, acls + "admin.tls.cert = '/keys/tls.crt'", monitor},
		{false, acls, "secrets.values.CHRONIK_ADMIN_PUBLIC_METRICS=on"},
	} {
		_, refusal := render(t, settings(c.settings), "--set=replicas=3,"+c.values)
		if strings.Contains(refusal, "Prometheus cannot read") != c.isRefused || !c.isRefused && refusal != "" {
			t.Errorf("%q with %q: got %q, want a refusal: %v", c.settings, c.values, refusal, c.isRefused)
		}
	}
}
