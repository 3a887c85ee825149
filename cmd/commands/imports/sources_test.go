package imports

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/protocol"
)

func TestTranslationsAreNoted(t *testing.T) {
	source := topicConfigs{Configs: rules.ConfigsOf([]kmsg.DescribeConfigsResponseResourceConfig{
		{Name: "segment.ms", Value: new("-1"), Source: kmsg.ConfigSourceDynamicTopicConfig},
	})}
	r, topic, m := &run{}, &work{Name: "a", source: source}, move{T: t}
	translated := translateConfigs(map[string]topicConfigs{"a": source})
	topic.Configs, r.Topics = r.wantedConfigs(topic), []*work{topic}
	r.noteTranslations(translated)
	m.equal(topic.Configs, "map[segment.ms:9223372036854775807]")
	m.equal(r.Notes, "[The source's segment.ms=-1 becomes segment.ms=9223372036854775807 for a.]")
}

func TestAccessWithoutACLsIsWarnedOf(t *testing.T) {
	for _, test := range []struct {
		source, target, want string
	}{
		{"open", "closed", "allow.everyone.if.no.acl.found=true"}, {"off", "closed", "lets everybody"},
		{"open", "open", ""}, {"closed", "closed", ""}, {"off", "off", ""},
	} {
		modes := []string{test.source, test.target}
		testMove(t, func(m move) {
			m.from.create("a")
			if out := m.imports(Command{}); strings.Contains(out, "Warning") != (test.want != "") ||
				!strings.Contains(out, test.want) {
				m.Errorf("%+v: got %s", test, out)
			}
		}, func(c *config.Config) {
			if c.Access.OpenUnruled = modes[0] == "open"; modes[0] == "off" {
				c.Access.ACLs, c.Access.SuperUsers = false, ""
			}
			modes = modes[1:]
		})
	}
	authorizer := kadm.Config{Key: "authorizer.class.name", Value: new("StandardAuthorizer")}
	hidden := kadm.Config{Key: kafkaconfig.OpenUnruled, Sensitive: true}
	if unruledAccessOf([]kadm.Config{authorizer}) != unruledClosed ||
		unruledAccessOf([]kadm.Config{hidden, authorizer}) != unruledHidden || unruledAccessOf(nil) != unruledUnknown {
		t.Error("the configs of a Kafka broker are misread")
	}
}

func TestACopyWithLowEpochsIsWarnedOf(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a")
		m.from.create("b")
		m.to.create("b")
		for range 2 {
			m.contains(m.imports(Command{}), "Warning: the leader epochs of b overlap")
		}
	})
}

func TestAClusterThatCannotCreateCopiesIsRefused(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a")
		m.to.broker.On(kmsg.CreateTopics).Fail(protocol.InvalidConfig)
		if err := m.to.checkCopies(m.to.ctx); !errors.Is(err, errOlderNode) {
			m.Errorf("got %v, want %v", err, errOlderNode)
		}
	})
	testMove(t, func(m move) {
		m.to.must(m.to.createACLs(m.to.ctx, []rules.ACL{{
			Kind: kmsg.ACLResourceTypeCluster, Name: "kafka-cluster", Pattern: kmsg.ACLResourcePatternTypeLiteral,
			Principal: "User:ANONYMOUS", Host: "*",
			Operation: kmsg.ACLOperationCreate, Effect: kmsg.ACLPermissionTypeAllow,
		}}))
		if err := m.to.checkCopies(m.to.ctx); !errors.Is(err, kerr.ClusterAuthorizationFailed) {
			m.Errorf("got %v without ClusterAction, want a refusal", err)
		}
	}, func(c *config.Config) { c.Access.OpenUnruled, c.Access.SuperUsers = true, "User:admin" })
}

// mutedConn stops passing on requests once muted returns true for one.
type mutedConn struct {
	net.Conn
	muted func(key kmsg.Key) bool
}

func (c mutedConn) Write(request []byte) (int, error) {
	if c.muted(kmsg.Key(request[5])) {
		return len(request), nil
	}
	return c.Conn.Write(request)
}

func TestASilentSourceEndsTheImportWithinAMinute(t *testing.T) {
	for _, from := range []kmsg.Key{
		kmsg.ApiVersions, kmsg.Metadata, kmsg.ListOffsets, kmsg.DescribeConfigs, kmsg.DescribeLogDirs,
		kmsg.DescribeACLs, kmsg.ListGroups, kmsg.Fetch,
	} {
		for _, everything := range []bool{false, true} {
			testMove(t, func(m move) {
				for i := range 5 {
					m.from.create(fmt.Sprint("t", i))
					m.from.put(fmt.Sprint("t", i), 0, "k=v")
				}
				silent, fallSilent := context.WithCancel(m.from.ctx)
				defer fallSilent()
				dial := func(ctx context.Context, network, address string) (net.Conn, error) {
					conn, err := m.from.broker.Dial(ctx, network, address)
					return mutedConn{conn, func(key kmsg.Key) bool {
						if key == from {
							fallSilent()
						}
						return key == from || everything && silent.Err() != nil
					}}, err
				}
				c := Command{AtOnce: 2, Yes: true}
				c.Connect = func(more ...kgo.Opt) (*kgo.Client, error) {
					return m.from.broker.Client(m.T, append(more, kgo.Dialer(dial))...), nil
				}
				world := session.World{Context: m.to.ctx, Stdout: io.Discard, Stderr: io.Discard, Connect: m.to.connect}
				began := time.Now()
				err := c.Run(session.New(world, &c.Flags))
				if took := time.Since(began); !errors.Is(err, errSilent) || took > time.Minute {
					m.Errorf("from %s on, everything %t: got %v after %s", from.Name(), everything, err, took)
				}
			})
		}
	}
}
