package join

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/tests/harness/oidcmock"
	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

// balanceRounds is long enough for a restarted node to get its leaderships back, if it may.
const balanceRounds = 2 * replicamanager.DefaultBalanceInterval

var protected = withLogins.With(withACLs)

func TestPolicyKeepsTheClusterClosedWhenANodeJoins(t *testing.T) {
	inWorld(t, func(w *world) {
		noKey := file{"admin.api_key": ""}
		w.serveFiles(protected.With(noKey, file{"admin.require_login": "true"}))
		joiner := w.next(noKey)
		for range 2 { // What the first start leaves on the disk does not make the node a member.
			joiner.fails("listeners = [{ name = 'clients', bind = 'HOST:PORT', sasl = ['SCRAM-SHA-256'] }]")
		}
		w.createAt("node-1:9093", "orders", nil, loginAs("admin"))
		client := w.clientAt("node-1:9093", loginAs("admin"))
		defer client.Close()
		joiner.leads(client, false)

		joiner.restartWith(noKey, withLogins)
		joiner.answers("/admin/log", http.StatusUnauthorized)
		w.createAt("node-2:9093", "later", nil, loginAs("admin"))
		joiner.leads(client, true)
	})
}

func TestPolicyExcludesAMemberWithABareFile(t *testing.T) {
	for name, test := range map[string]struct {
		lines     file
		restarted int
		readiness int
	}{
		"alone, with the default listener": {file{"bind.kafka": "", "advertise.kafka": "HOST"}, 1, http.StatusServiceUnavailable},
		"with all others":                  {withPlaintext, 3, http.StatusOK}, // Node 1 campaigns first.
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				all := w.serveFiles(protected, protected, protected)
				bare, other := all[0], all[1]
				w.createAt("node-2:9093", "orders", nil, loginAs("admin"))
				other.sees(3)
				stop(all[:test.restarted]...)
				bare.reads(test.lines, file{"admin.api_key": ""})
				serve(all...)
				time.Sleep(balanceRounds)

				w.isClosed(bare.Bind.Kafka)
				bare.answers("/healthz", http.StatusOK)
				bare.answers("/readyz", test.readiness)
				for _, path := range []string{"/admin/log", "/admin/config", "/admin/status", "/metrics?node=2"} {
					bare.answers(path, http.StatusForbidden)
				}
				other.reportsProblem("node 1 gets no leaders")
				if !w.cluster.Log.Has(`"node":1`, "name = 'clients'", "admin.api_key = ") {
					w.Error("the node does not log the lines that it lacks")
				}
				if status, err := other.status(); err != nil || status.Controller < 2 {
					w.Errorf("the controller is %d (%v)", status.Controller, err)
				}
				client := w.producerAt("node-2:9093", loginAs("admin"))
				defer client.Close()
				bare.leads(client, false)
				w.must(writeOrders(client, 1, 0))

				bare.restartWith(protected)
				bare.leads(client, true)
				bare.sees(3)
				w.hasOrders(client, 8)
			})
		})
	}
}

func TestPolicyGuardsAndAuditsAFurtherListener(t *testing.T) {
	inWorld(t, func(w *world) {
		w.serveFiles(protected.With(file{"audit.topic": "true"}), withLogins.With(withPlaintext))
		w.createAt("node-2:9092", "forbidden", kerr.TopicAuthorizationFailed)
		client := w.clientAt("node-1:9093", loginAs("admin"), kgo.ConsumeTopics(image.AuditTopic))
		defer client.Close()
		w.allow(client, "User:ANONYMOUS", "public")
		w.createAt("node-2:9092", "public", nil)

		ctx, cancel := context.WithTimeout(w.Context(), patience)
		defer cancel()
		isRefusal := func(record *kgo.Record) bool { return strings.Contains(string(record.Value), "forbidden") }
		for !slices.ContainsFunc(client.PollFetches(ctx).Records(), isRefusal) {
			if ctx.Err() != nil {
				w.Fatal("the audit topic lacks the refusal by node 2")
			}
		}
	})
}

// allow grants everything on a topic, through the client's seed broker.
func (w *world) allow(client *kgo.Client, principal, topic string) {
	w.Helper()
	request := kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: topic, Principal: principal, Host: "*",
		ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Operation:           kmsg.ACLOperationAll, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}}
	response, err := request.RequestWith(w.Context(), client.SeedBrokers()[0])
	w.must(err)
	w.must(kerr.ErrorForCode(response.Results[0].ErrorCode))
	propagate()
}

func TestPolicyChecksTokensOnANodeThatInheritsTheRules(t *testing.T) {
	inWorld(t, func(w *world) {
		provider, jwks := w.newIssuer()
		lines := settingfiles.Issuer(jwks).With(withLogins, file{
			"listeners": "[{ name = 'clients', bind = 'HOST:9093', sasl = ['OAUTHBEARER'] }]",
		})
		w.serveFiles(lines.With(file{
			"oauth.audience": "kafka", "oauth.scope": "write", "oauth.required_claims": "hd=example.com",
			"oauth.user_prefix": "staff-", "access.acls": "true", "access.super_users": "User:staff-ann",
		}), lines)
		for claim, want := range map[string]error{
			"unrelated": nil, "sub": kerr.TopicAuthorizationFailed,
			"aud": kerr.SaslAuthenticationFailed, "scope": kerr.SaslAuthenticationFailed,
			"hd": kerr.SaslAuthenticationFailed,
		} {
			token := provider.Token(oidcmock.Claims{"scope": "write", "hd": "example.com"}, oidcmock.Claims{claim: "other"})
			w.createAt("node-2:9093", claim, want, kgo.SASL(bearer(token)))
		}
	})
}

// Each file is safe by itself, but the cluster takes the prefix away that tells the two issuers apart.
func TestPolicyRefusesTokensOfIssuersThatComeToShareNames(t *testing.T) {
	inWorld(t, func(w *world) {
		provider, jwks := w.newIssuer()
		one := w.serveFiles(settingfiles.Issuer(jwks).With(withLogins, file{
			"listeners":         "[{ name = 'clients', bind = 'HOST:9093', sasl = ['OAUTHBEARER'] }]",
			"issuers":           "[{ issuer = 'other', audience = 'kafka', jwks = '" + jwks + "' }]",
			"oauth.user_prefix": "staff-",
		}))[0]
		login := kgo.SASL(bearer(provider.Token(oidcmock.Claims{"sub": "app"})))
		w.createAt("node-1:9093", "before", nil, login)
		one.change("settings", admin.ChangeSetting{Key: "oauth.user_prefix", Issuer: "issuer", Value: new(""), Confirm: true})
		propagate()
		w.createAt("node-1:9093", "after", kerr.SaslAuthenticationFailed, login)
	})
}

// bearer logs in with a token, and acknowledges a refusal as RFC 7628 says, so that it gets the error code.
type bearer string

func (bearer) Name() string { return "OAUTHBEARER" }

func (b bearer) Authenticate(context.Context, string) (sasl.Session, []byte, error) {
	return b, []byte("n,,\x01auth=Bearer " + b + "\x01\x01"), nil
}

func (bearer) Challenge(refusal []byte) (done bool, response []byte, err error) {
	if len(refusal) > 0 {
		return false, []byte{1}, nil
	}
	return true, nil, nil
}

func TestPolicyLetsALockedOutOperatorInByTheRescueListener(t *testing.T) {
	inWorld(t, func(w *world) {
		const rescue = "127.0.0.1:9099" // on the network in memory
		locked := file{"access.acls": "true"}
		all := w.serveFiles(locked, locked, locked)
		all[2].restartWith(locked, file{
			"listeners": "[{ name = 'rescue', bind = '" + rescue + "' }]", "access.super_users": "User:ANONYMOUS",
		})
		all[0].reportsProblem("through the listener rescue")
		for _, n := range all {
			w.createAt(n.Bind.Kafka, "orders", kerr.TopicAuthorizationFailed)
		}
		client := w.clientAt(rescue)
		defer client.Close()
		w.allow(client, "User:ANONYMOUS", "orders")
		all[2].restartWith(locked)
		w.createAt("node-1:9092", "orders", nil)
		w.createAt("node-3:9092", "other", kerr.TopicAuthorizationFailed)
		all[0].sees(3)
	})
}

// rollWhileWriting restarts node by node with another file, and returns how many records the client has written.
func (w *world) rollWhileWriting(client *kgo.Client, lines ...file) (written int64) {
	w.Helper()
	ctx, cancel := context.WithCancel(w.Context())
	defer cancel()
	result := make(chan error, 1)
	go func() {
		var err error
		for ; err == nil && ctx.Err() == nil; time.Sleep(500 * time.Millisecond) {
			err = writeOrders(client, 1, 0)
			written += 8
		}
		result <- err
	}()
	for _, n := range w.nodes {
		n.restartWith(lines...)
		n.answers("/readyz?include=copies&include=cluster", http.StatusOK)
	}
	cancel()
	w.must(<-result)
	return written
}

// The steps are those of docs/reference/cluster-settings.md.
func TestPolicyTurnsOnLoginsAndACLsWithoutAnOutage(t *testing.T) {
	inWorld(t, func(w *world) {
		all := w.serveFiles(nil, nil, nil)
		w.createAt("node-1:9092", "orders", nil)
		all[0].sees(3)
		anonymous := w.producerAt("node-2:9092")
		defer anonymous.Close()
		for _, user := range []string{"admin", "shop"} {
			altered, err := kadm.NewClient(anonymous).AlterUserSCRAMs(w.Context(), nil, []kadm.UpsertSCRAM{
				{User: user, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: password},
			})
			w.must(errors.Join(err, altered.Error()))
		}
		written := w.rollWhileWriting(anonymous, withLogins, withPlaintext)
		anonymous.Close()

		shop, operator := w.producerAt("node-2:9093", loginAs("shop")), w.clientAt("node-1:9093", loginAs("admin"))
		defer shop.Close()
		defer operator.Close()
		acls := withACLs.With(file{"access.first_user": ""})
		written += w.rollWhileWriting(shop, withLogins)
		written += w.rollWhileWriting(shop, withLogins, acls, file{"access.open_unruled": "true"})
		w.allow(operator, "User:shop", "orders")
		written += w.rollWhileWriting(shop, withLogins, acls)

		w.hasOrders(shop, written)
		for _, n := range all {
			w.createAt(n.Hostname+":9093", "other", kerr.TopicAuthorizationFailed, loginAs("shop"))
			n.sees(3)
		}
	})
}
