//test:race

package revocation

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/config"
)

func password(user, password string) sasl.Mechanism {
	return scram.Auth{User: user, Pass: password}.AsSha256Mechanism()
}

func TestChangedAndDeletedPasswordsCloseConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, nil)
		c.setPassword("ann", "old")
		c.setPassword("bob", "his")
		c.connect("ann-plain", plain.Auth{User: "ann", Pass: "old"}.AsMechanism())
		c.connect("ann-scram", password("ann", "old"))
		c.connect("bob", password("bob", "his"))
		c.setPassword("eve", "hers")
		c.wantConnected("ann-plain", "ann-scram", "bob")

		c.setPassword("ann", "new")
		c.connect("ann-new", password("ann", "new"))
		c.wantConnected("ann-new", "bob")

		c.Cut(3) // This node learns of the deletion late.
		time.Sleep(5 * time.Second)
		c.admin = kadm.NewClient(c.Client(t, kgo.SeedBrokers(c.Addrs()[0])))
		c.setPassword("bob", "")
		c.Heal()
		time.Sleep(5 * time.Second)
		c.wantConnected("ann-new")
	})
}

func TestConnectionsStayOpenIfASettingSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, func(c *config.Config) { c.Access.DisconnectRevoked = false })
		c.setPassword("ann", "old")
		c.connect("ann", password("ann", "old"))
		c.setPassword("ann", "")
		c.wantConnected("ann")
	})
}

func TestExpiredDelegationTokensCloseConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, nil)
		c.setPassword("ann", "hers")
		ann := kadm.NewClient(c.connect("ann", password("ann", "hers")))
		hmacs := map[string][]byte{}
		for _, id := range []string{"kept", "removed", "shortened"} {
			token, err := ann.CreateDelegationToken(c.ctx, kadm.CreateDelegationToken{})
			c.must(err)
			hmacs[id] = token.HMAC
			login := scram.Auth{User: token.TokenID, Pass: base64.StdEncoding.EncodeToString(token.HMAC), IsToken: true}
			c.connect(id, login.AsSha256Mechanism())
		}
		for id, left := range map[string]time.Duration{"removed": -time.Second, "shortened": 5 * time.Second} {
			_, err := ann.ExpireDelegationToken(c.ctx, hmacs[id], left)
			c.must(err)
		}
		c.wantConnected("ann", "kept", "shortened")
		time.Sleep(3 * time.Second)
		c.wantConnected("ann", "kept")

		c.setPassword("ann", "")
		c.wantConnected()
	})
}

// newIssuer returns the settings for an issuer, and a function that signs tokens for ten seconds.
func newIssuer(t *testing.T) (trust func(*config.Config), sign func(groups ...string) (oauth.Auth, error)) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	private, path := jose.JSONWebKey{Key: key, KeyID: "k"}, filepath.Join(t.TempDir(), "jwks.json")
	signer, signerErr := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: private}, nil)
	jwks, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{private.Public()}})
	if err := errors.Join(err, signerErr, os.WriteFile(path, jwks, 0o600)); err != nil {
		t.Fatal(err)
	}
	trust = func(c *config.Config) {
		c.Listeners[0].SASL = []string{config.OAuthBearer}
		c.OAuth.JWKS, c.OAuth.Issuer, c.OAuth.Audience = path, "issuer", "kafka"
		c.OAuth.GroupsClaim, c.OAuth.ClockSkew = "groups", 0
	}
	return trust, func(groups ...string) (oauth.Auth, error) {
		now := time.Now().Unix()
		token, err := jwt.Signed(signer).Claims(map[string]any{
			"iss": "issuer", "aud": "kafka", "sub": "ann", "iat": now, "exp": now + 10, "groups": groups,
		}).Serialize()
		return oauth.Auth{Token: token}, err
	}
}

func TestExpiredOAuthTokensCloseIdleConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		trust, sign := newIssuer(t)
		c := start(t, trust)
		token, err := sign("staff")
		c.must(err)
		c.connect("ann", token.AsMechanism())
		c.wantConnected("ann")
		time.Sleep(8 * time.Second)
		c.wantConnected()
	})
}

// The fetch actor of a connection keeps a copy of the client's identity, which has to follow (KIP-368).
func TestReauthenticationReplacesTheGroupsOfAConsumer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		trust, sign := newIssuer(t)
		c := start(t, trust)
		c.must(c.Client(t).ProduceSync(c.ctx, &kgo.Record{Topic: "orders"}).FirstErr())
		for group, operation := range map[string]kadm.ACLOperation{"readers": kadm.OpRead, "staff": kadm.OpDescribe} {
			created, err := c.admin.CreateACLs(c.ctx, kadm.NewACLs().Allow("Group:"+group).Topics("orders").
				Operations(operation).ResourcePatternType(kadm.ACLPatternLiteral))
			c.must(err)
			c.must(created[0].Err)
		}
		time.Sleep(time.Second)
		demoted := time.Now().Add(5 * time.Second)
		consumer := c.Client(t, kgo.SeedBrokers(address(1, 9094)), kgo.ConsumeTopics("orders"),
			kgo.FetchMaxWait(100*time.Millisecond), kgo.SASL(oauth.Oauth(func(context.Context) (oauth.Auth, error) {
				if time.Now().Before(demoted) {
					return sign("staff", "readers")
				}
				return sign("staff")
			})))
		c.must(consumer.PollFetches(c.ctx).Err())
		ctx, cancel := context.WithTimeout(c.ctx, 12*time.Second)
		defer cancel()
		if err := consumer.PollFetches(ctx).Err(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
			t.Errorf("got %v, want TOPIC_AUTHORIZATION_FAILED", err)
		}
	})
}

// A connection outlives its password until the listener's next poll. A token would last for a day.
func TestDeletedUserGetsNoDelegationToken(t *testing.T) {
	for _, request := range []kmsg.Request{
		kmsg.NewPtrCreateDelegationTokenRequest(), kmsg.NewPtrDescribeDelegationTokenRequest(),
	} {
		synctest.Test(t, func(t *testing.T) {
			c := start(t, nil)
			c.setPassword("ann", "hers")
			ann := c.connect("ann", password("ann", "hers"))
			c.setPassword("ann", "")
			time.Sleep(50 * time.Millisecond)
			for node := 1; node <= nodes; node++ {
				if _, err := ann.Broker(node).Request(c.ctx, request); err == nil {
					t.Errorf("node %d has answered %s", node, kmsg.NameForKey(request.Key()))
				}
			}
		})
	}
}

func TestLaggingNodeGivesADeletedUserNoDelegationToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, nil)
		c.setPassword("ann", "hers")
		ann := c.connect("ann", password("ann", "hers"))
		c.Cut(3)
		time.Sleep(5 * time.Second)
		c.admin = kadm.NewClient(c.Client(t, kgo.SeedBrokers(c.Addrs()[0])))
		c.setPassword("ann", "")
		defer time.AfterFunc(100*time.Millisecond, func() { c.Heal() }).Stop()
		created, err := kmsg.NewPtrCreateDelegationTokenRequest().RequestWith(c.ctx, ann.Broker(3))
		if err == nil && len(created.HMAC) > 0 {
			t.Errorf("got the token %s", created.TokenID)
		}
	})
}
