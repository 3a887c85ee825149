package imports

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/config"
)

func TestAWriterOfAllTopicsCannotHaveADENYRemoved(t *testing.T) {
	const apps = "node-1:9094"
	testMove(t, func(m move) {
		m.from.create("salaries")
		m.imports(Command{})
		all := aclsOf("+* +* -salaries")
		all[1].Operation = kmsg.ACLOperationWrite
		m.to.must(m.to.createACLs(m.to.ctx, all))
		source, err := m.from.admin.BrokerMetadata(m.to.ctx)
		m.from.must(err)
		forged, err := encodeState(stateKey{Source: source.Cluster, ACL: all[2]}, &stateValue{Created: true})
		m.to.must(err)

		users, err := m.to.admin.AlterUserSCRAMs(m.to.ctx, nil,
			[]kadm.UpsertSCRAM{{User: "ann", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "secret"}})
		m.to.must(err, users.Error())
		synctest.Wait()
		login := scram.Auth{User: "ann", Pass: "secret"}.AsSha256Mechanism()
		writer := m.to.broker.Client(m.T, kgo.SeedBrokers(apps), kgo.SASL(login))
		record := &kgo.Record{Topic: StateTopic, Key: forged.Key, Value: forged.Value}
		if err := writer.ProduceSync(m.to.ctx, record).FirstErr(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
			m.Errorf("got %v, want the write refused", err)
		}
		m.imports(Command{})
		m.hasACLs(all)
	}, func(c *config.Config) {
		c.Listeners = []config.Listener{{Name: "apps", Bind: apps, SASL: []string{config.ScramSHA256}}}
	})
}

func TestStateThatWritersCouldForgeRemovesNoACL(t *testing.T) {
	r, m, all := &run{command: &Command{}, state: state{}, forgeable: true}, move{T: t}, aclsOf("+a -salaries")
	for _, rule := range all {
		r.state[r.aclKey(rule)] = &stateValue{Created: true}
	}
	plan := r.compareACLs(nil, all)
	m.equal(plan.Remove, "[]")
	m.equal(len(plan.Revoked), "2")
}
