package released

import (
	"fmt"
	"go/types"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

// sources is a small module as the text of its packages, by their import paths. It is its own importer.
type sources struct {
	texts  map[string]string
	loaded map[string]*types.Package
}

func (s sources) Import(path string) (loaded *types.Package, err error) {
	if s.loaded[path] == nil {
		s.loaded[path], err = typeCheck(path, s.texts[path], s)
	}
	return s.loaded[path], err
}

// flattenExample returns the API of a small module after some replacements in its paths and its sources.
func flattenExample(t *testing.T, replacements ...string) (string, types.Importer) {
	t.Helper()
	example := sources{texts: map[string]string{}, loaded: map[string]*types.Package{}}
	edit := strings.NewReplacer(replacements...).Replace
	for path, text := range map[string]string{
		"other": `package other; type Seq[T any] func(T)`,
		module + "/broker": `package broker; import "` + module + `/pull"; import "` + module + `/kit"; import "other"
			type Record = pull.Record
			type Header = pull.Header
			type Change = pull.Change
			type Level int32
			const Limit, Ratio = 10, 0.5
			type Clock interface{ Now() int }
			type Event interface{ event() }
			type Ready struct{ hidden int }
			func (Ready) event() {}
			type Options struct{ Env *pull.Env; System *kit.System }
			type Transport interface{ Dial(pull.Env); Close() }
			func Watch() other.Seq[pull.Change]
			func Ask[T any](T) {}`,
		module + "/pull": `package pull
			type Record struct{ Place; Headers []Header }
			type Place struct{ Offset int64 }
			type Header struct{ Key string }
			func (Header) Size() int
			type Change struct{ Leader int }
			type Env struct{ Bytes int }
			func Unexposed()`,
		module + "/kit": `package kit
			type Effect int
			const Drop Effect = 1
			type System struct{}
			func (*System) Shutdown()
			func (*System) Drive()
			func Unlisted()`,
	} {
		example.texts[edit(path)] = edit(text)
	}
	names := map[string][]string{module + "/broker": nil, module + "/kit": {"Effect", "System.Shutdown"}}
	promised, err := newPromise(names, example)
	if err != nil {
		t.Fatal(err)
	}
	return flatten(promised), example
}

func TestChangesOfTheGoAPIAreJudged(t *testing.T) {
	released, _ := flattenExample(t)
	for _, change := range []struct{ from, to, want string }{
		{"Headers []Header", "", "broker.Record.Headers: removed"},
		{"Key string", "", "broker.Header.Key: removed"},
		{"const Drop Effect = 1", "", "kit.Drop: removed"},
		{"Shutdown()", "Shutdown(int)", "(*kit.System).Shutdown: changed"},
		{"System *kit.System", "System *pull.Env", "broker.Options.System: removed"},
		{"Leader int", "Leader string", "broker.Change.Leader: changed from int to string"},
		{"Place; ", "Place Place; ", "broker.Record.Offset: removed"},
		{"(Header) Size", "(*Header) Size", "broker.Header.Size: removed"},
		{"10,", "11,", "broker.Limit: value changed from 10 to 11"},
		{"0.5", "0.25", "broker.Ratio: value changed from 0.5 to 0.25"},
		{"Level int32", "Level int64", "broker.Level: changed from int32 to int64"},
		{"Now() int", "Now() int; Stop()", "broker.Clock.Stop: added"},
		{"hidden int", "hidden []int", "broker.Ready: old is comparable, new is not"},
		{"func (Ready) event() {}", "", "broker.Ready: no longer implements broker.Event"},
		{"Ask[T any]", "Ask[T comparable]", "broker.AskConstraints: changed"},

		{"pull", "records", ""},
		{"Bytes int", "", ""},
		{"Env *pull.Env;", "", ""},
		{"Close()", "Close(); Open()", ""},
		{"func (*System) Drive()", "", ""},
		{"func Unlisted()", "", ""},
		{"func Unexposed()", "", ""},
		{"hidden int", "hidden string; Added int", ""},
	} {
		present, dependencies := flattenExample(t, change.from, change.to)
		got := strings.Join(apiBreaks(t, released, present, dependencies), "\n")
		if !strings.Contains(got, change.want) || (got == "") != (change.want == "") {
			t.Errorf("%q to %q: got %q, want %q", change.from, change.to, got, change.want)
		}
	}
}

func wantBreaks(t *testing.T, released, present baseline, want ...string) {
	t.Helper()
	if got := breaks(parseBaseline(released.String()), present); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestARemovedFlagIsABreak(t *testing.T) {
	const flags = "tree\n\t--all is bool\n\t--watch has the short form -w\n\t--watch is bool\n"
	released := parseBaseline(flags)
	wantBreaks(t, released, parseBaseline(flags+"\t--depth is int\n"))
	wantBreaks(t, released, parseBaseline(flags+"\trequires --depth\n"), "tree now requires --depth")
	wantBreaks(t, released, parseBaseline("tree\n\t--all is bool\n"),
		`tree has lost "--watch has the short form -w"`, `tree has lost "--watch is bool"`)
}

func TestARemovedRouteOrKeyIsABreak(t *testing.T) {
	observe := func(route, body string) baseline {
		routes := http.NewServeMux()
		routes.HandleFunc(route, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, body)
		})
		listener := httptest.NewServer(routes)
		defer listener.Close()
		s := newScenario(t, newObservations())
		s.target = &testNode{http: listener.Listener.Addr().String()}
		s.call("GET /admin/health", "")
		return s.seen.routes
	}
	const body = `{"nodes":[{"id":1}]}`
	released := observe("GET /admin/health", body)
	wantBreaks(t, released, observe("GET /admin/health", `{"nodes":[{"id":2,"added":true}]}`))
	wantBreaks(t, released, observe("GET /admin/renamed", body), "GET /admin/health is gone")
	wantBreaks(t, released, observe("POST /admin/health", body), "GET /admin/health is gone")
	wantBreaks(t, released, observe("GET /admin/health", `{"nodes":[{"id":"1"}]}`),
		`GET /admin/health has lost ".nodes[].id is number"`)
}

func TestARemovedMetricLabelIsABreak(t *testing.T) {
	const page = "# TYPE chronik_groups gauge\n" + `chronik_groups{protocol="a,b=\"c\"",state="stable"} 1` + "\n"
	edited := func(from, to string) baseline { return metricsOn([]byte(strings.ReplaceAll(page, from, to))) }
	released := metricsOn([]byte(page))
	wantBreaks(t, released, edited(`a,b=\"c\"`, "classic"))
	wantBreaks(t, released, edited(`,state="stable"`, ""), `chronik_groups has lost "label state"`)
	wantBreaks(t, released, edited("gauge", "counter"), `chronik_groups has lost "type gauge"`)
	wantBreaks(t, released, edited("groups", "teams"), "chronik_groups is gone")
}
