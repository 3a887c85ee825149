package records

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/alecthomas/kong"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

// readWith runs read orders with more arguments, and returns its output, and its notes with its error.
func readWith(t *testing.T, world session.World, server []string, arguments ...string) (output, notes string) {
	t.Helper()
	var line struct {
		Read Read `cmd:""`
	}
	parsed, err := kong.Must(&line).Parse(append([]string{"read", "orders"}, arguments...))
	if err != nil {
		t.Fatal(err)
	}
	var stdout, stderr strings.Builder
	world.Context, world.Stdout, world.Stderr, line.Read.Server = bounded(t), &stdout, &stderr, server
	if err := session.Run(world, line.Read.Where(), func(s *session.Session) error { return parsed.Run(s) }); err != nil {
		stderr.WriteString("error: " + err.Error())
	}
	return stdout.String(), stderr.String()
}

func TestReadFiltersAndProjectsByField(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Topics(1, "orders"))
		const zoe = `{"id": 12345678901234567891, "customer": {"name": "Zo\u00eb", "tier": 2}, "sum": -1.50}`
		var written []*kgo.Record
		for _, value := range []string{zoe, `{"id":2,"customer":{"name":"=a,\tb","tier":1}}`, `{"customer":"ann"}`, "text"} {
			written = append(written, &kgo.Record{Topic: "orders", Key: []byte("k"), Value: []byte(value)})
		}
		if err := b.Client(t).ProduceSync(bounded(t), append(written, &kgo.Record{Topic: "orders"})...).FirstErr(); err != nil {
			t.Fatal(err)
		}
		world := session.World{Connect: func(more ...kgo.Opt) (*kgo.Client, error) { return b.Client(t, more...), nil }}
		const columns = "--columns=.id, who=.customer.name, .sum"
		for _, test := range []struct {
			arguments     []string
			output, notes string
		}{
			{[]string{"--where", ".customer.tier == 2"}, zoe + "\n", "2 records could not be evaluated by --where"},
			{[]string{"--where", ".id", "--where", ".id == 12345678901234567890"}, "", "offset 3 of orders-0: the value is not JSON"},
			{[]string{"--where", "$offset == 3"}, "text\n", ""},
			{[]string{"--value", "Zoë"}, zoe + "\n", ""},
			{[]string{columns, "-n2"}, "12345678901234567891\tZoë\t-1.50\n2\t=a,\\tb\t\n", ""},
			{[]string{columns, "-n2", "--csv"}, "id,who,sum\n12345678901234567891,Zoë,-1.50\n2,\"'=a,\tb\",\n", ""},
			{[]string{columns, "-n1", "--json"}, `{"id":12345678901234567891,"who":"Zoë","sum":-1.50}` + "\n", ""},
			{[]string{"--columns=$key,.id", "--from=3"}, "k\t\n\t\n", "1 record could not be evaluated by --columns"},
			{[]string{"--where", `"x" * 2e9`, "--key=k"}, "", "limit of time or memory"},
			{[]string{"--where", ""}, "", "error: --where: an expression is empty"},
			{[]string{"--where", "$ENV.HOME"}, "", "error: --where: the environment is not available"},
			{[]string{columns, "--hex"}, "", "error: --columns says"},
			{[]string{columns, "--json", "--csv"}, "", "error: --json is a format"},
		} {
			output, notes := readWith(t, world, nil, append(test.arguments, "--no-decode")...)
			if output != test.output || !strings.Contains(notes, test.notes) || test.notes == "" && notes != "" {
				t.Errorf("%q: got %q and %q, want %q and %q", test.arguments, output, notes, test.output, test.notes)
			}
		}
	})
}

func TestReadEvaluatesDecodedRecords(t *testing.T) {
	b := chroniktest.Start(t, chroniktest.TCP(), chroniktest.Topics(1, "orders"),
		chroniktest.Configure(func(c *config.Config) { c.Registry.Bind = "127.0.0.1:0" }))
	world := session.World{Context: bounded(t), Environ: []string{"HOME=" + t.TempDir()}, Stderr: t.Output(), Stdout: t.Output()}
	s := session.New(world, &session.Flags{Server: b.Addrs()})
	defer s.Close()
	registry, err := s.Registry()
	if err != nil {
		t.Fatal(err)
	}
	version, err := registry.CreateSchema(bounded(t), "orders-value",
		sr.Schema{Schema: `{"type":"record","name":"O","fields":[{"name":"tier","type":"long"}]}`})
	if err != nil {
		t.Fatal(err)
	}
	tier := func(number byte) []byte { return []byte{0, 0, 0, 0, byte(version.ID), 2 * number} }
	if err := b.Client(t).ProduceSync(bounded(t),
		&kgo.Record{Topic: "orders", Key: tier(8), Value: tier(1)}, &kgo.Record{Topic: "orders", Key: tier(9), Value: tier(2)},
		&kgo.Record{Topic: "orders", Value: tier(2)[:5]}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	output, notes := readWith(t, world, b.Addrs(), "--where", ".tier == 2", "--columns", "$key.tier, .")
	if output != "9\t{\"tier\":2}\n" || !strings.Contains(notes, "1 record could not be evaluated") {
		t.Errorf("got %q and %q", output, notes)
	}
}
