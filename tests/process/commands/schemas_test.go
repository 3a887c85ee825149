package commands

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chronik-go/chronik/actors/registry/registrytest"
	"github.com/chronik-go/chronik/tests/harness/node"
)

const (
	avroOrder     = `{"type":"record","name":"Order","fields":[{"name":"amount","type":"int"},{"name":"city","type":"string"},{"name":"paid","type":"boolean"}]}`
	protobufOrder = `syntax = "proto3"; message Other {} message Order { int32 amount = 1; string city = 2; bool paid = 3; }`
	jsonOrder     = `{"type":"object","properties":{"amount":{"type":"integer"},"city":{"type":"string"},"paid":{"type":"boolean"}}}`
	anOrder       = `{"amount":300,"city":"1010","paid":true}`
)

// schemaTopics numbers the topics of withRegistry.
var schemaTopics atomic.Int32

// withRegistry starts an external registry, and returns a function that prepares command lines for it and for the shared
// node, which runs none. In a line, T stands for a new topic and COPY for another.
func withRegistry(t *testing.T) func(line string) *call {
	registry := httptest.NewServer(registrytest.Handler())
	t.Cleanup(registry.Close)
	topic := fmt.Sprint("schemas-", schemaTopics.Add(1))
	chronik(t, "topic", "create", topic, topic+"-copy", "--partitions", "1").succeeds(t)
	return func(line string) *call {
		line = strings.NewReplacer(" T", " "+topic, " COPY", " "+topic+"-copy").Replace(line)
		return chronik(t, strings.Fields(line)...).with("CHRONIK_REGISTRY_URL=" + registry.URL)
	}
}

// prints runs the program, which has to succeed without a warning and to end its output with want.
func (c *call) prints(t *testing.T, want string) string {
	t.Helper()
	got := c.run(t)
	if got.status != 0 || got.errors != "" || !strings.HasSuffix(got.out, want) {
		t.Errorf("%s: got %+v, want %q", c.command, got, want)
	}
	return got.out
}

func TestSchemaFormatsAreEncodedAndDecoded(t *testing.T) {
	for text, flags := range map[string]string{avroOrder: "", protobufOrder: " --value-message Order", jsonOrder: ""} {
		run, write := withRegistry(t), "write T --value-subject orders"+flags
		run("schema add orders -").reads(text).succeeds(t)
		run(write).reads("\ufeff"+anOrder+"\r\n\r\n"+strings.Replace(anOrder, "300", `"many"`, 1)).fails(t, 1, "line 3", "amount")
		run(write).reads(`{"amount":`).fails(t, 1, "line 1")
		run(write + " --json").reads(`{"value":` + anOrder + `}`).succeeds(t)
		run(write + " --whole").reads("\ufeff" + strings.ReplaceAll(anOrder, ",", ",\r\n")).succeeds(t)
		run(write + " --csv").reads("amount;city;paid\n300;1010;TRUE\n").succeeds(t)
		run("read T").prints(t, strings.Repeat(anOrder+"\n", 4))
	}
}

func TestSchemaDecidesWhatAnEmptyCellMeans(t *testing.T) {
	run := withRegistry(t)
	run("schema add rows -").reads(`{"type":"record","name":"R","fields":[{"name":"id","type":"int"},
		{"name":"a","type":["null","int"]},{"name":"b","type":"int","default":5},{"name":"c","type":"string"}]}`).succeeds(t)
	run("write T --csv --value-subject rows").reads("id,a,b,c\n1,,,\n").succeeds(t)
	run("read T").prints(t, `{"id":1,"a":null,"b":5,"c":""}`+"\n")
}

func TestSchemaTypesWithNamesInCells(t *testing.T) {
	const want = `{"a":{"n":1},"b":{"n":2},"paid":true,"text":"{}"`
	for text, end := range map[string]string{
		`{"type":"record","name":"R","fields":[{"name":"a","type":{"type":"record","name":"M","fields":[{"name":"n","type":"int"}]}},
		{"name":"b","type":"M"},{"name":"paid","type":"boolean"},{"name":"text","type":"string"},{"name":"c","type":["null","M"]}]}`: `,"c":null}`,
		`syntax = "proto3"; message R { M a = 1; M b = 2; optional bool paid = 3; string text = 4; M c = 5; } message M { int32 n = 1; }`: "}",
		`{"properties":{"a":{"type":"object"},"b":{"$ref":"#/properties/a"},"c":{"$ref":"#/properties/a"},
		"paid":{"anyOf":[{"type":"boolean"},{"type":"null"}]},"text":{"type":["string","null"]}}}`: "}",
	} {
		run := withRegistry(t)
		run("schema add rows -").reads(text).succeeds(t)
		run("write T --csv --value-subject rows").reads("a,b,paid,text,c\n" + `"{""n"":1}","{""n"":2}",TRUE,{},`).succeeds(t)
		run("read T").prints(t, want+end+"\n")
	}
}

func TestSchemaCommandsRefuseTheVersionFlag(t *testing.T) {
	chronik(t, "schema", "delete", "orders", "--version", "1").fails(t, 2, "as an argument")
	chronik(t, "schema", "check", "orders", "-", "--version=1").fails(t, 2, "as an argument")
}

func TestSchemaRecordsInEveryOutputFormat(t *testing.T) {
	const stored = "\x00\x00\x00\x00\x01\xd8\x04\x081010\x01"
	run := withRegistry(t)
	run("schema add orders -").reads(avroOrder).succeeds(t)
	run("schema add names -").reads(`"string"`).succeeds(t)
	const subjects = " --key-subject names --value-subject orders"
	run("write T -K = --tombstones" + subjects).reads("42=\nann=" + anOrder).succeeds(t)

	run("read T --key-separator =").prints(t, "\"42\"=\n\"ann\"="+anOrder+"\n")
	run(`read T --key ann --value "amount":300 --format %o:%k:%v`).prints(t, `1:"ann":`+anOrder)
	run("read T --hex").prints(t, "AVRO schema 1: "+anOrder+"\n\n")
	run("read T --group T --value city --registry-url http://"+nowhere).fails(t, 1, "not committed")
	run("read T --group T").prints(t, anOrder+"\n")
	run("read T --no-decode").prints(t, stored+"\n")
	run("read T").with("CHRONIK_REGISTRY_URL=").prints(t, stored+"\n")
	run("schema list").with("CHRONIK_REGISTRY_URL=").fails(t, 1, "no schema registry", "--registry-url")

	const exact = " --no-decode --last 2 --format %d:%k{hex}:%v{hex};"
	original := run("read T" + exact).succeeds(t)
	for format, want := range map[string]string{
		" --json": `"key_schema_id":2,"key_decoded":"ann","value_schema_id":1,"value_decoded":` + anOrder + "}\n",
		" --csv":  `,"""ann""","` + strings.ReplaceAll(anOrder, `"`, `""`) + "\"\n",
	} {
		run("read T"+format).with("CHRONIK_REGISTRY_URL=").prints(t, run("read T --no-decode"+format).succeeds(t))
		exported := run("read T"+format).prints(t, want)
		edited := strings.Replace(exported, `":300`, `":7`, 1)
		run("write COPY"+format).reads(exported).prints(t, "")
		run("read COPY"+exact).prints(t, original)
		run("write COPY --no-decode"+format).reads(edited).prints(t, "")
		run("read COPY"+exact).prints(t, original)
		run("write COPY"+format).with("CHRONIK_REGISTRY_URL=").reads(edited).fails(t, 1, "--no-decode")
		run("write COPY"+format+subjects).reads(edited).prints(t, "")
		run("read COPY").prints(t, strings.Replace(anOrder, "300", "7", 1)+"\n")
	}
	run("write COPY --json").reads(`{"value_decoded":1}`).fails(t, 1, "--value-subject")
}

func TestSchemaNamesDoNotCountTowardsTheSizeOfARecord(t *testing.T) {
	run, name := withRegistry(t), strings.Repeat("n", 500)
	run("topic set T COPY max.message.bytes=1024").succeeds(t)
	run("schema add wide -").reads(`{"type":"array","items":{"type":"enum","name":"E","symbols":["` + name + `"]}}`).succeeds(t)
	run("write T --value-subject wide").reads(`["` + strings.Repeat(name+`","`, 50) + name + `"]`).succeeds(t)
	for _, format := range []string{" --json", " --csv"} {
		run("write COPY" + format).reads(run("read T" + format).succeeds(t)).succeeds(t)
	}
}

func TestSchemaFailuresDropNoRecord(t *testing.T) {
	const stored = "plain\n\x00\x00\x00\x00\x09unknown\n\x00\x00\x00\x00\x01\x02\n\x00\x00\x00\x00\x00\x00\x00\x07\n"
	run := withRegistry(t)
	run("schema add orders -").reads(avroOrder).succeeds(t)
	run("write T").reads(stored).succeeds(t)
	for flags, status := range map[string]int{"": 0, " --registry-url http://" + nowhere: 1} {
		got := run("read T" + flags).run(t)
		if got.status != status || got.out != stored || !strings.Contains(got.errors, "offset 1") || !strings.Contains(got.errors, "2 records") {
			t.Errorf("%q: got %+v", flags, got)
		}
	}
	lines := run("read T --json").succeeds(t)
	if strings.Count(lines, `"value_decode_error"`) != 2 {
		t.Errorf("got %s", lines)
	}
	run("write COPY --json").reads(lines).succeeds(t)
	run("read COPY --no-decode").prints(t, stored)
}

func TestSchemaRegistryInProfilesAndCompletion(t *testing.T) {
	registry := httptest.NewServer(registrytest.Handler())
	defer registry.Close()
	home := "HOME=" + t.TempDir()
	run := func(line string) *call { return chronik(t, strings.Fields(line)...).with(home) }
	run("profile add p --registry-url "+strings.Replace(registry.URL, "//", "//ann:secret@", 1)).fails(t, 2, "not saved")
	run("profile add p --registry-url " + registry.URL).succeeds(t)
	run("profile list").prints(t, registry.URL+"\n")
	run("schema add orders - --profile p").reads(avroOrder).succeeds(t)
	run("topic list --profile p").fails(t, 2, "needs a server")
	for line, want := range map[string]string{
		"schema show --profile p o": "orders", "write t --registry-url " + registry.URL + " --value-subject o": "orders",
		"schema compatibility --set FULL_": "FULL_TRANSITIVE", "schema add --type p": "protobuf",
	} {
		if got := run("completion fish -- chronik-server " + line).succeeds(t); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func TestSchemaRegistryOfTheClusterIsDiscovered(t *testing.T) {
	var kafka, secured, http, registry string
	for _, address := range []*string{&kafka, &secured, &http, &registry} {
		var err error
		if *address, err = node.FreeAddress(); err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(t.TempDir(), "chronik.toml")
	text := fmt.Sprintf(`data_dir = %q
bind = {kafka = %q, metrics = %q}
listeners = [{name = "safe", bind = %q, sasl = ["SCRAM-SHA-256"]}]
registry.bind = %q
access = {acls = true, first_user = "%s:%s"}
`, t.TempDir(), kafka, http, secured, registry, admin, password)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	process, err := node.Start(bounded(t), node.Options{Binary: program, Config: file, Address: kafka, HTTP: http})
	if err != nil {
		t.Fatal(err)
	}
	defer process.Kill()
	run := func(line string) *call {
		return chronik(t, strings.Fields(line)...).as(admin, password).with("CHRONIK_SERVER=" + secured)
	}
	run("schema add names - --config " + file).reads(`"string"`).succeeds(t)
	run("schema add :.test:orders-value -").reads(avroOrder).succeeds(t)
	run("schema check names -").reads(`"int"`).fails(t, 1, "not compatible")
	run("topic create orders schema.context=test value.schema.validation=id").succeeds(t)
	run("write orders").reads(anOrder).fails(t, 1, "does not begin with a zero byte", "--value-subject")
	run("write orders --value-subject orders-value").reads(anOrder).succeeds(t)
	run("read orders").prints(t, anOrder+"\n")
	run("read orders --schema-context .").fails(t, 0, "not decoded")
	run("schema add :.test:counts-value -").reads(`"int"`).succeeds(t)
	run("topic create counts -p 1").succeeds(t)
	run("write counts --value-subject :.test:counts-value -H __value_schema_id=stale").reads("7").succeeds(t)
	run("read counts").prints(t, "7\n")
	run("write counts --value-subject :.test:orders-value").reads(anOrder).fails(t, 0, "look it up in the context .")
	run("schema show names --registry-url http://"+registry).fails(t, 1) // A URL does not get the cluster's login.

	screen := run("schema delete names --permanent").atTerminal(t, 200)
	screen.sees("Permanently delete version 1 of names?")
	screen.types("y\n")
	if status, shown := screen.ends(); status != 0 {
		t.Errorf("got status %d: %s", status, shown)
	}
	run("schema show names --deleted").fails(t, 1, "40401")
}
