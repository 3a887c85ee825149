package imports

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

func TestAnIncompleteRegistryGivesOutNoID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := func() side {
			b := chroniktest.Start(t, chroniktest.SchemaRegistry())
			return side{clusterOf(t, b), t, bounded(t), b}
		}
		register := func(s side, avroType string) string {
			got, err := s.broker.RegistryClient(t).CreateSchema(s.ctx, avroType, sr.Schema{Schema: `"` + avroType + `"`})
			return fmt.Sprint(got.ID, err)
		}
		m := move{t, start(), start()}
		m.equal(register(m.from, "int"), "1 <nil>")

		var notes strings.Builder
		interrupted := m.begin(Command{})
		interrupted.releaseRest(session.New(session.World{Context: m.to.ctx, Stderr: &notes}, &session.Flags{}))
		m.contains(notes.String(), "_schemas is incomplete")
		m.contains(register(m.to, "string"), "refuses writes", "repeat an interrupted import")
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
		m.equal(register(m.to, "string"), "3 <nil>")
	})
}
