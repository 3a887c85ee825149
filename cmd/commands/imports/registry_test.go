package imports

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

func TestAnIncompleteRegistryGivesOutNoID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := move{t, startRegistry(t), startRegistry(t)}
		m.equal(register(m.from, "int"), "1 <nil>")

		var notes strings.Builder
		interrupted := m.begin(Command{})
		interrupted.releaseRest(session.New(session.World{Context: m.to.ctx, Stderr: &notes}, &session.Flags{}))
		m.contains(notes.String(), "_schemas is incomplete")
		m.contains(register(m.to, "string"), "refuses writes", "is being imported")
		m.imports(Command{})

		failed := m.begin(Command{})
		m.equal(register(m.from, "long"), "2 <nil>")
		failed.failTopic(failed.Topics[0], errors.New("the source is down"))
		m.to.must(failed.finish(m.to.ctx))
		m.contains(register(m.to, "string"), "refuses writes")

		behindTransaction := m.begin(Command{})
		behindTransaction.Open = []string{"_schemas-0"}
		m.to.must(behindTransaction.finish(m.to.ctx))
		m.contains(register(m.to, "string"), "refuses writes")

		m.imports(Command{})
		m.equal(register(m.to, "string"), "100003 <nil>")
	})
}

func TestAnImportKeepsTheSchemaIDsOfTheClustersApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := startRegistry(t)
		source.must(errOf(source.admin.CreateTopic(source.ctx, 1, 1, nil, "payments")))
		between, without, before := move{t, source, startRegistry(t)}, move{t, source, startRegistry(t)}, move{t, source, startRegistry(t)}
		between.equal(register(source, "int"), "1 <nil>")

		between.imports(Command{})
		between.equal(register(between.to, "string"), "100002 <nil>")
		without.imports(Command{Topics: []string{"payments"}})
		without.equal(register(without.to, "string"), "100002 <nil>")
		between.equal(register(source, "long"), "2 <nil>")

		before.equal(register(before.to, "string"), "1 <nil>")
		for _, command := range []Command{{}, {Topics: []string{"payments"}}, {Except: []string{"_schemas"}}} {
			r := &run{command: &command, result: emptyResult(), from: source.cluster, to: before.to.cluster, nodes: 1}
			err := r.plan(source.ctx)
			before.equal(err == nil, fmt.Sprint(command.Except != nil))
			before.contains(fmt.Sprint(err, r.Notes), `the schema id 1 of the source's subject "int" stands for another schema`)
		}
	})
}

func TestTheGapCoversTheIDsThatAnInterruptedImportHasNotCopied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first := move{t, startRegistry(t), startRegistry(t)}
		first.equal(register(first.from, "int"), "1 <nil>")
		first.imports(Command{})
		first.equal(register(first.to, "long"), "100002 <nil>")

		m := move{t, first.to, startRegistry(t)}
		m.begin(Command{})
		m.to.set("_schemas", image.CopyConfig)
		m.equal(register(m.to, "string"), "200003 <nil>")
	})
}

func errOf[T any](_ T, err error) error { return err }

func startRegistry(t *testing.T) side {
	b := chroniktest.Start(t, chroniktest.SchemaRegistry())
	return side{clusterOf(t, b), t, bounded(t), b}
}

func register(s side, avroType string) string {
	got, err := s.broker.RegistryClient(s.t).CreateSchema(s.ctx, avroType, sr.Schema{Schema: `"` + avroType + `"`})
	return fmt.Sprint(got.ID, err)
}
