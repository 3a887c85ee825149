package schemas

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"golang.org/x/text/encoding/unicode"

	"github.com/chronik-go/chronik/actors/registry/registrytest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// Each of these can read the one before it, but the third cannot read the first.
const (
	first  = `{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}`
	second = `{"type":"record","name":"Order","fields":[{"name":"id","type":"int"},{"name":"city","type":"string","default":""}]}`
	third  = `{"type":"record","name":"Order","fields":[{"name":"id","type":"int"},{"name":"city","type":"string"}]}`
)

// shell runs schema commands in a directory that has the files 1.avsc to 3.avsc.
type shell struct {
	t       *testing.T
	url     string
	environ []string
	stdin   string
}

func newShell(t *testing.T, handler http.Handler) shell {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	home := t.TempDir()
	t.Chdir(home)
	sh := shell{t: t, url: server.URL, environ: []string{"HOME=" + home, "CHRONIK_REGISTRY_URL=" + server.URL}}
	for i, text := range []string{first, second, third} {
		sh.write(fmt.Sprintf("%d.avsc", i+1), text)
	}
	return sh
}

func (sh shell) write(name, text string) {
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		sh.t.Fatal(err)
	}
}

// run expects an exit status and some texts, and returns the output, the notes and the error. JSON is compacted.
func (sh shell) run(status int, line string, texts ...string) string {
	sh.t.Helper()
	var command Command
	parsed, err := kong.Must(&command).Parse(strings.Split(line, " "))
	if err != nil {
		sh.t.Fatalf("%s: %v", line, err)
	}
	var out, notes, compact bytes.Buffer
	world := session.World{Context: sh.t.Context(), Environ: sh.environ, Stdin: strings.NewReader(sh.stdin), Stdout: &out, Stderr: &notes}
	got := 0
	if err := session.Run(world, command.Where(), func(s *session.Session) error { return parsed.Run(s) }); err != nil {
		if got = 1; ops.IsMisuse(err) {
			got = 2
		}
		notes.WriteString(err.Error())
	}
	if command.JSON && json.Compact(&compact, out.Bytes()) == nil {
		out = compact
	}
	all := out.String() + notes.String()
	if got != status {
		sh.t.Errorf("%s: got status %d, want %d: %s", line, got, status, all)
	}
	for _, text := range texts {
		if !strings.Contains(all, text) {
			sh.t.Errorf("%s: got %q, want %q in it", line, all, text)
		}
	}
	return all
}

func TestAddListAndShow(t *testing.T) {
	sh := newShell(t, registrytest.Handler())
	sh.run(0, "list --json", "[]")
	sh.run(0, "add orders 1.avsc", "added as version 1 of orders, with id 1")
	sh.run(0, "add orders 1.avsc --json", `"version":1,"id":1,"type":"AVRO","created":false`)
	sh.run(1, "add orders 3.avsc", "city")
	sh.run(0, "add orders 2.avsc --json", `"version":2,"id":2,"type":"AVRO","created":true`)
	sh.run(0, "list ord* --json", `[{"subject":"orders","type":"AVRO","version":2,"id":2,"deleted":false}]`)
	sh.run(1, "list other*", "no subject matches")
	sh.run(0, "show orders", "2 (of 1-2)", "BACKWARD", `"city"`)
	sh.run(0, "show orders v1 --json", `"version":1,"versions":[1,2]`, `"references":[]`)
	sh.run(0, "show --id 2", "orders version 2")
	sh.run(1, "show --id 9", "schema 9")
	sh.run(1, "show orders 9", "40402")
	sh.run(2, "show orders last", "neither a number")
	sh.run(2, "show orders\r", "carriage return")
	sh.stdin = sh.run(0, "show orders 1 --text")
	sh.run(0, "add orders -", "is already version 1")
	for _, name := range []string{"a/b.proto", "a?b#c", "100%", "größe", ":.test:orders", "a/../b", "a+b", "a:b", "z"} {
		sh.run(0, "add "+name+" 3.avsc")
		sh.run(0, "check "+name+" 2.avsc")
		sh.run(0, "list --json", `"`+name+`","type":"AVRO","version":1`)
	}
	sh.run(0, "show :.test: --id 1", "city")
}

func TestTypeAndEncodingOfAFile(t *testing.T) {
	sh := newShell(t, registrytest.Handler())
	for kind, text := range map[string]string{
		"AVRO":     "/* an order */\n" + first + "\n",
		"PROTOBUF": "// an \"order\nsyntax = \"proto3\";\nmessage Order {\n  int32 id = 1;\n}\n",
		"JSON":     "{\n\"$id\": \"https://shop.example/order\",\n\"type\": \"object\"\n}\n",
	} {
		sh.write("schema.json", text)
		sh.run(0, "add "+kind+" schema.json", "the "+kind+" schema was added")
		windows := "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")
		little, _ := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String(windows)
		big, _ := unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(text)
		for _, sh.stdin = range []string{windows, little, big} {
			sh.run(0, "add "+kind+" -", "is already version 1")
			sh.run(0, "diff "+kind+" - --json", `"equal":true`)
		}
	}
	sh.stdin = `{"type":"string"}`
	sh.run(2, "add key -", "--type")
	sh.run(2, "add key - --type xml", "xml")
	sh.run(0, "add key - --type JSON", "JSON")
	sh.run(0, "add key -", "JSON schema is already")
	sh.write("KEY.AVSC", sh.stdin)
	sh.run(0, "add other KEY.AVSC", "AVRO")
	for text, want := range map[string]string{"\ufeff\r\n": "empty", "\"gr\xf6\"": "UTF-8", strings.Repeat(" ", 17<<20): "larger than"} {
		sh.stdin = text
		sh.run(2, "add key -", want)
	}
	sh.stdin = `{"type":"object","title":"a"}`
	sh.run(0, "add sorted - --normalize")
	sh.stdin = `{"title":"a","type":"object"}`
	sh.run(0, "add sorted - --normalize", "is already")
}

func TestReferences(t *testing.T) {
	sh := newShell(t, registrytest.Handler())
	sh.write("cart.avsc", `{"type":"record","name":"Cart","fields":[{"name":"order","type":"Order"}]}`)
	for _, prefix := range []string{":.test:", ""} {
		sh.run(1, "add "+prefix+"cart cart.avsc -r Order=order", `reference "Order"`)
		sh.run(0, "add "+prefix+"order 1.avsc")
		sh.run(0, "add "+prefix+"order 2.avsc")
		sh.run(0, "add "+prefix+"cart cart.avsc -r Order="+prefix+"order:1")
		sh.run(0, "add "+prefix+"cart cart.avsc -r Order=order --compatibility full", "version 2")
		sh.run(0, "diff "+prefix+"cart", "order:1\n+reference Order=")
		sh.run(0, "diff "+prefix+"cart cart.avsc", "do not differ")
	}
	sh.run(1, "add cart cart.avsc", "--reference")
	sh.run(2, "add cart cart.avsc -r order", "NAME=SUBJECT")
	sh.run(1, "delete order --yes", "42206")
}

// answering overrides the responses to the requests that match a pattern of http.ServeMux.
func answering(pattern string, status int, body string) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", registrytest.Handler())
	mux.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) })
	return mux
}

func TestCheckHonoursTransitiveLevels(t *testing.T) {
	for _, registry := range []http.Handler{registrytest.Handler(), answering("/compatibility/subjects/{name}/versions", 404, "no route")} {
		sh := newShell(t, registry)
		sh.write("bad.avsc", strings.Replace(second, `"default":""`, `"default":5`, 1))
		sh.run(1, "check orders 1.avsc", "--allow-new")
		sh.run(0, "check orders 1.avsc --allow-new", "first version")
		sh.run(1, "check orders bad.avsc --allow-new", "default")
		sh.run(0, "add orders 1.avsc")
		sh.run(0, "add orders 2.avsc")
		sh.run(0, "check orders 3.avsc --json", `"compatible":true`, `"reasons":[]`)
		sh.run(1, "check orders 3.avsc --compatibility backward-transitive", "version 1", "city")
		sh.run(0, "compatibility --global --set BACKWARD_TRANSITIVE")
		sh.run(1, "check orders 3.avsc --json", `"compatible":false`, "city")
		sh.run(0, "compatibility orders --set none")
		sh.run(0, "check orders 3.avsc", "not compared")
		sh.run(1, "check orders bad.avsc", "default")
		sh.run(0, "show orders --json", `"versions":[1,2]`)
	}
}

func TestCheckFailsIfItCannotCheck(t *testing.T) {
	for body, status := range map[string]int{
		"{}": 200, "null": 200, "<html>": 200, `{"is_compatible":false}`: 200, "moved": 302, "who": 401, "no": 403, "gone": 404, "down": 503,
	} {
		sh := newShell(t, answering("/compatibility/", status, body))
		if !strings.Contains(body, "is_compatible") { // Only a verdict keeps a schema from being registered.
			sh.run(0, "add orders 1.avsc")
		}
		sh.run(1, "check orders 2.avsc --allow-new")
	}
	sh := newShell(t, registrytest.Handler())
	sh.run(1, "check orders 1.avsc --allow-new --registry-url "+sh.url+"/wrong", "check the URL")
}

func TestCompatibilityLevel(t *testing.T) {
	sh := newShell(t, registrytest.Handler())
	sh.run(0, "add orders 1.avsc --compatibility forward", "is now FORWARD")
	sh.run(1, "add orders 3.avsc --compatibility full", "city")
	sh.run(0, "compatibility orders", "FORWARD")
	sh.run(0, "compatibility orders --reset", "BACKWARD")
	sh.run(0, "compatibility orders --reset --json", `{"subject":"orders","compatibility":"BACKWARD"}`)
	sh.run(0, "compatibility ordres", "has no versions")
	sh.run(2, "compatibility orders --set sideways", "FULL_TRANSITIVE")
	sh.run(2, "compatibility --set none", "--global")
}

func TestDiff(t *testing.T) {
	sh := newShell(t, registrytest.Handler())
	sh.run(0, "add orders 1.avsc")
	sh.run(1, "diff orders", "no version before 1")
	sh.run(0, "add orders 2.avsc")
	sh.run(0, "diff orders", "--- orders version 1\n+++ orders version 2\n", "city")
	sh.run(0, "diff orders 1 3.avsc", "--- orders version 1\n+++ 3.avsc\n")
	sh.run(0, "diff orders --file 2.avsc --normalize", "do not differ")
	sh.run(0, "add orders 3.avsc")
	sh.run(0, "delete orders 2 --yes")
	sh.run(0, "diff orders --json", `"old_version":1,"new_version":3,"equal":false`)
	sh.run(2, "diff orders 4.avsc", "neither a version nor a file")
	sh.run(2, "diff orders 1 3 --file 1.avsc", "two are named")
}

func TestDelete(t *testing.T) {
	sh := newShell(t, registrytest.Handler())
	for _, file := range []string{"1.avsc", "2.avsc", "3.avsc"} {
		sh.run(0, "add orders "+file)
	}
	sh.run(2, "delete orders", "--yes")
	sh.run(2, "delete --yes orders ", "version is empty")
	sh.run(1, "delete orders 7 --yes", "only 1-3")
	sh.run(0, "delete orders latest --permanent --yes", "permanently deleted version 3 of orders")
	sh.run(1, "show --id 3")
	sh.run(0, "delete orders 1 --yes", "soft-deleted version 1")
	sh.run(1, "delete orders 1 --yes", "already soft-deleted")
	sh.run(0, "show --id 1")
	sh.run(0, "delete orders --yes --json", `"versions":[2],"permanent":false`)
	sh.run(0, "list", "no subjects")
	sh.run(0, "list --deleted --json", `"version":2,"id":2,"deleted":true`)
	sh.run(0, "show orders --deleted", "2 (of 1-2)")
	sh.run(0, "delete orders --permanent --yes", "versions 1-2")
	sh.run(0, "list --deleted --json", "[]")
}

func TestListShowsSubjectsThatCannotBeRead(t *testing.T) {
	sh := newShell(t, answering("GET /subjects/orders/", 403, `{"error_code":40301,"message":"denied"}`))
	sh.run(0, "add orders 1.avsc")
	sh.run(0, "list", "orders", "?", "may not read")
}

func TestAnAliasIsNotMistakenForItsTarget(t *testing.T) {
	registry := registrytest.Handler()
	request := httptest.NewRequest(http.MethodPut, "/config/old", strings.NewReader(`{"alias":"orders"}`))
	request.Header.Set("Content-Type", "application/json")
	registry.ServeHTTP(httptest.NewRecorder(), request)
	sh := newShell(t, registry)
	sh.run(0, "add orders 1.avsc --compatibility none")
	sh.run(0, "check old 3.avsc", "not compared")
	sh.run(1, "compatibility old --set full", `alias of "orders"`)
	sh.run(1, "delete old --permanent --yes", `alias of "orders"`)
	sh.run(0, "compatibility old --reset", "has no versions")
	sh.run(0, "show orders", "NONE")
}

func TestAddRegistersASchemaThatWasFoundInAnotherContext(t *testing.T) {
	sh := newShell(t, answering("POST /subjects/orders", 200, `{"subject":":.test:orders","version":1,"id":1}`))
	sh.run(0, "add orders 1.avsc")
	sh.run(0, "show orders", "1 (of 1)")
}
