package revocation

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest"
)

const (
	nodes  = 3
	apiKey = "the key"
)

// cluster has a listener with SASL on each node, and an open listener for the administrator.
type cluster struct {
	*chroniktest.Broker
	t     *testing.T
	ctx   context.Context
	admin *kadm.Client
}

func start(t *testing.T, change func(*config.Config)) *cluster {
	b := chroniktest.Start(t, chroniktest.Nodes(nodes), chroniktest.Configure(func(c *config.Config) {
		c.Listeners = []config.Listener{{
			Name: "sasl", Bind: address(c.NodeID, 9094), SASL: []string{config.Plain, config.ScramSHA256},
		}}
		c.Bind.Metrics, c.Admin.APIKey = address(c.NodeID, 10001), apiKey
		c.Access.ACLs, c.Access.SuperUsers, c.Access.TokenSecret = true, "User:ANONYMOUS", "a secret for all tokens"
		if change != nil {
			change(c)
		}
	}))
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	return &cluster{Broker: b, t: t, ctx: ctx, admin: kadm.NewClient(b.Client(t))}
}

func address(node int32, port int) string { return fmt.Sprintf("node-%d:%d", node, port) }

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// setPassword deletes the user if the password is empty.
func (c *cluster) setPassword(user, password string) {
	c.t.Helper()
	var deletions []kadm.DeleteSCRAM
	upsertions := []kadm.UpsertSCRAM{{User: user, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: password}}
	if password == "" {
		deletions, upsertions = []kadm.DeleteSCRAM{{User: user, Mechanism: kadm.ScramSha256}}, nil
	}
	altered, err := c.admin.AlterUserSCRAMs(c.ctx, deletions, upsertions)
	c.must(err)
	c.must(altered.Error())
}

// connect returns a client that has an idle connection to each node.
func (c *cluster) connect(id string, mechanism sasl.Mechanism) *kgo.Client {
	c.t.Helper()
	time.Sleep(200 * time.Millisecond) // All nodes learn of the credential.
	client := c.Client(c.t, kgo.SeedBrokers(address(1, 9094)), kgo.SASL(mechanism), kgo.ClientID(id),
		kgo.ConnIdleTimeout(10*time.Minute), kgo.DisableClientMetrics())
	for node := 1; node <= nodes; node++ {
		_, err := client.Broker(node).Request(c.ctx, kmsg.NewPtrMetadataRequest())
		c.must(err)
	}
	return client
}

// wantConnected waits for the time that the manual allows, and compares the client ids on each node.
func (c *cluster) wantConnected(want ...string) {
	c.t.Helper()
	time.Sleep(1200 * time.Millisecond)
	client := http.Client{Transport: &http.Transport{DialContext: c.Dial, DisableKeepAlives: true}}
	for node := int32(1); node <= nodes; node++ {
		request, err := http.NewRequestWithContext(c.ctx, "GET", "http://"+address(node, 10001)+"/admin/clients", nil)
		c.must(err)
		request.Header.Set(admin.APIKeyHeader, apiKey)
		response, err := client.Do(request)
		c.must(err)
		var list admin.Clients
		c.must(json.NewDecoder(response.Body).Decode(&list))
		c.must(response.Body.Close())
		var got []string
		for _, one := range list.Clients {
			if one.Listener == "sasl" {
				got = append(got, one.ClientID)
			}
		}
		slices.Sort(got)
		if got = slices.Compact(got); !slices.Equal(got, want) {
			c.t.Errorf("node %d has the clients %v, want %v", node, got, want)
		}
	}
}
