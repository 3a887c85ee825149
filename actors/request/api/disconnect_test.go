package api

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// A failure may add only retriable codes to those that the same request gets from a working node.
func TestEveryAPIFailsRetriably(t *testing.T) {
	replace := func(c *testCluster, actor kit.Address) {
		env := c.env
		env.Metadata, env.Partitions, env.Brokers, env.Groups = actor, actor, actor, actor
		env.Transactions, env.Shares, env.Telemetry = actor, actor, actor
		env.Replicas.Lookup(aTopic.Name, 0).Core = actor
	}
	failures := map[string]func(*testCluster){
		"refused": func(c *testCluster) { replace(c, kit.Address{}) },
		"silent":  func(c *testCluster) { replace(c, kit.AddressFor("silent", func(any) {})) },
		"stalled": func(c *testCluster) { c.env.Unfit = func(id int32) bool { return id == hostNode } },
	}
	for _, h := range handlers {
		codesAfter := func(t *testing.T, fail func(*testCluster)) []protocol.Code {
			c := newGuarded(t)
			c.env.Settings.Access.SuperUsers = []string{c.client.Principal}
			c.lead(aTopic.Name, 0, hostNode, 1, true)
			fail(c)
			body := guarded[h.key].request
			if body == nil {
				body = h.key.Request()
				for _, row := range protocol.Versions() {
					if row.Key == body.Key() {
						body.SetVersion(row.Max)
					}
				}
			}
			return errorCodes(reflect.ValueOf(ask[kmsg.Response](c.host, body)).Elem())
		}
		for name, fail := range failures {
			t.Run(h.key.Name()+"/"+name, func(t *testing.T) {
				usual := append(codesAfter(t, func(*testCluster) {}), protocol.None)
				for _, code := range codesAfter(t, fail) {
					retriable := kerr.IsRetriable(kerr.ErrorForCode(int16(code)))
					if code == protocol.UnknownServerError || !retriable && !slices.Contains(usual, code) {
						t.Errorf("got %v, want a code that clients retry", code)
					}
				}
			})
		}
	}
}

func TestNotControllerIsSentOnlyWhereClientsLookForTheController(t *testing.T) {
	code := int16(protocol.NotController)
	for response, want := range map[kmsg.Response]bool{
		&kmsg.CreateACLsResponse{Results: []kmsg.CreateACLsResponseResult{{}, {ErrorCode: code}}}: true,
		&kmsg.CreateACLsResponse{Results: []kmsg.CreateACLsResponseResult{{}}}:                    false,
		&kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{ErrorCode: code}}}:   false,
	} {
		if got := LooksFinal(response); got != want {
			t.Errorf("%+v: got %t", response, got)
		}
	}
}
