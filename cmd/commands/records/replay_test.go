package records

import (
	"flag"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/schema"
)

var (
	replaySeed  = flag.Uint64("seed", 0, "the first seed of TestReplaysKeepRecordsAndKeys; 0 chooses one")
	replaySeeds = flag.Int("seeds", 30, "the number of its seeds")
)

// shell runs commands against a node with a schema registry.
type shell struct {
	*testing.T
	world    session.World
	servers  []string
	client   *kgo.Client
	registry *sr.Client
}

func newShell(t *testing.T) *shell {
	b := chroniktest.Start(t, chroniktest.TCP(), chroniktest.Configure(func(c *config.Config) { c.Registry.Bind = "127.0.0.1:0" }))
	sh := &shell{
		T: t, servers: b.Addrs(),
		world: session.World{Context: bounded(t), Environ: []string{"HOME=" + t.TempDir()}, Stdout: io.Discard, Stderr: t.Output()},
		client: b.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(16<<20),
			kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ProducerLinger(0)),
	}
	s := session.New(sh.world, &session.Flags{Server: sh.servers})
	t.Cleanup(s.Close)
	var err error
	sh.registry, err = s.Registry()
	sh.must(err)
	return sh
}

func (sh *shell) must(err error) {
	if sh.Helper(); err != nil {
		sh.Fatal(err)
	}
}

// try runs a command line, and appends further arguments as they are.
func (sh *shell) try(input, words string, more ...string) (string, error) {
	var output strings.Builder
	world := sh.world
	world.Stdin, world.Stdout = strings.NewReader(input), &output
	err := sh.tryIn(world, words, more...)
	return output.String(), err
}

func (sh *shell) tryIn(world session.World, words string, more ...string) error {
	var line struct {
		Read  Read  `cmd:""`
		Write Write `cmd:""`
		Copy  Copy  `cmd:""`
	}
	parsed, err := kong.Must(&line).Parse(append(strings.Fields(words), more...))
	sh.must(err)
	flags := parsed.Selected().Target.Addr().Interface().(interface{ Where() *session.Flags }).Where()
	flags.Server = sh.servers
	return session.Run(world, flags, func(s *session.Session) error { return parsed.Run(s) })
}

func (sh *shell) run(input, words string, more ...string) string {
	sh.Helper()
	output, err := sh.try(input, words, more...)
	if err != nil {
		sh.Fatalf("%s %q: %v", words, more, err)
	}
	return output
}

func (sh *shell) prints(want, words string, more ...string) {
	if sh.Helper(); sh.run("", words, more...) != want {
		sh.Errorf("%s %q: got %.500q, want %.500q", words, more, sh.run("", words, more...), want)
	}
}

func (sh *shell) refuses(want, input, words string, more ...string) {
	sh.Helper()
	if _, err := sh.try(input, words, more...); err == nil || !strings.Contains(err.Error(), want) {
		sh.Errorf("%s %q: got %v, want an error with %q", words, more, err, want)
	}
}

func (sh *shell) create(topic string, partitions int, configs ...string) {
	values := map[string]*string{}
	for _, one := range configs {
		name, value, _ := strings.Cut(one, "=")
		values[name] = &value
	}
	_, err := kadm.NewClient(sh.client).CreateTopic(sh.world.Context, int32(partitions), 1, values, topic)
	sh.must(err)
}

func (sh *shell) produce(records ...*kgo.Record) {
	sh.must(sh.client.ProduceSync(sh.world.Context, records...).FirstErr())
}

func (sh *shell) register(subject, text string) int {
	kind := sr.TypeAvro
	if strings.HasPrefix(text, "syntax") {
		kind = sr.TypeProtobuf
	} else if strings.Contains(text, `"properties"`) {
		kind = sr.TypeJSON
	}
	sh.registry.SetCompatibility(sh.world.Context, sr.SetCompatibility{Level: sr.CompatNone}, subject)
	version, err := sh.registry.CreateSchema(sh.world.Context, subject, sr.Schema{Schema: text, Type: kind})
	sh.must(err)
	return version.ID
}

// stored is a record as read prints it.
type stored struct{ partition, key, rest string }

// content returns the records of a topic, in the order of each partition. The key of a record without one is "".
func (sh *shell) content(topic string) (all []stored) {
	const format = `%p %K{number}%k{hex} %V{number}:%v{hex}/%d/%h{%k{hex}=%V{number}:%v{hex},}\n`
	for line := range strings.Lines(sh.run("", "read --no-decode "+topic, "--format", format)) {
		parts := strings.SplitN(line, " ", 3)
		all = append(all, stored{parts[0], strings.TrimLeft(parts[1], "-01"), parts[2]})
	}
	slices.SortStableFunc(all, func(a, b stored) int { return strings.Compare(a.partition, b.partition) })
	return all
}

// values counts the keys whose newest record in a partition is no tombstone.
func (sh *shell) values(topic string) (count int) {
	newest := map[string]bool{}
	for line := range strings.Lines(sh.run("", "read --no-decode "+topic, "--format", `%p/%k{hex} %v{hex}\n`)) {
		place, value, _ := strings.Cut(line, " ")
		newest[place] = value != "\n"
	}
	for _, hasValue := range newest {
		if hasValue {
			count++
		}
	}
	return count
}

func byCRC32(key []byte, count int) int32 { return int32(crc32.ChecksumIEEE(key) % uint32(count)) }

// clientPartitioners stand for Java, librdkafka and an application's own choice.
var clientPartitioners = []func(key []byte, count int) int32{
	func(key []byte, count int) int32 {
		return int32(kgo.StickyKeyPartitioner(nil).ForTopic("").Partition(&kgo.Record{Key: key}, count))
	},
	byCRC32,
	func(key []byte, count int) int32 { return int32(int(key[len(key)-1]) % count) },
}

// orderSchemas describe {"id":NUMBER,"city":TEXT} in each format.
var orderSchemas = []string{
	`{"type":"record","name":"O","fields":[{"name":"id","type":"long"},{"name":"city","type":"string"}]}`,
	`syntax = "proto3"; message Other { bool b = 1; } message O { int64 id = 1; string city = 2; }`,
	`{"type":"object","properties":{"id":{"type":"integer"},"city":{"type":"string"}}}`,
}

// orderPayloads are the order 7 from Graz in the formats of orderSchemas, as other serializers may write it.
var orderPayloads = []string{"\x0e\x08Graz", "\x02\x02\x12\x04Graz\x08\x07", `{ "city": "Graz", "id": 7 }`}

func TestReplaysKeepRecordsAndKeys(t *testing.T) {
	sh, first := newShell(t), *replaySeed
	if first == 0 {
		first = rand.Uint64N(1 << 40)
	}
	values := [][]byte{nil, {}, []byte("=1+1"), []byte("a,\"b\"\r\n;ö"), {0xff, 0, 0x80}, []byte(`{"a": 1.50}`), {0, 0, 0, 9, 9, 9}}
	for i, text := range orderSchemas {
		id := sh.register(fmt.Sprint("order-", i), text)
		values = append(values, append(schema.AppendHeader(nil, schema.ID(id)), orderPayloads[i]...))
	}
	for seed := first; seed < first+uint64(*replaySeeds); seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			own := *sh
			own.T, own.world.Stderr = t, t.Output()
			own.checkReplay(seed, values)
		})
	}
}

// checkReplay replays random records into a topic that is missing, empty, or has some of their keys.
func (sh *shell) checkReplay(seed uint64, values [][]byte) {
	random := rand.New(rand.NewPCG(seed, 0))
	fill := func(topic string, partitions, count int) {
		choose := clientPartitioners[random.IntN(len(clientPartitioners))]
		sh.create(topic, partitions, []string{"cleanup.policy=delete", "retention.ms=-1"}[random.IntN(2)])
		var records []*kgo.Record
		for range count {
			record := &kgo.Record{
				Topic: topic, Partition: random.Int32N(int32(partitions)), Value: values[random.IntN(len(values))],
				Timestamp: time.Now().Add(-time.Duration(random.IntN(1e6)) * time.Millisecond),
			}
			if strings.HasPrefix(topic, "to") {
				record.Value = []byte("earlier")
			}
			if random.IntN(5) > 0 {
				record.Key = fmt.Append(nil, []string{"k", "\xfe"}[random.IntN(2)], random.IntN(15))
				record.Partition = choose(record.Key, partitions)
			}
			for range random.IntN(3) {
				record.Headers = append(record.Headers, kgo.RecordHeader{Key: "h", Value: values[random.IntN(len(values))]})
			}
			records = append(records, record)
		}
		sh.produce(records...)
	}
	from, to := fmt.Sprint("from-", seed), fmt.Sprint("to-", seed)
	fromCount, toCount := 1+random.IntN(5), random.IntN(6)
	fill(from, fromCount, 1+random.IntN(60))
	var before []stored
	if toCount > 0 {
		fill(to, toCount, random.IntN(3)*random.IntN(30))
		before = sh.content(to)
	}
	if format := []string{"", " --json", " --csv"}[random.IntN(3)]; format == "" {
		sh.run("", "copy "+from+" "+to)
	} else {
		sh.run(sh.run("", "read "+from+format), "write "+to+format)
	}

	original, after := sh.content(from), sh.content(to)
	if len(before) == 0 && (toCount == 0 || toCount == fromCount) && !slices.Equal(after, original) {
		sh.Fatalf("got %v, want the same records in the same partitions: %v", after, original)
	}
	got, want, homes := map[string][]string{}, map[string][]string{}, map[string]string{}
	for _, record := range slices.Concat(before, original) {
		want[record.key] = append(want[record.key], record.rest)
	}
	for _, record := range after {
		if home, known := homes[record.key]; known && record.key != "" && home != record.partition {
			sh.Fatalf("key %s is in the partitions %s and %s", record.key, home, record.partition)
		}
		got[record.key], homes[record.key] = append(got[record.key], record.rest), record.partition
	}
	slices.Sort(got[""])
	slices.Sort(want[""])
	if fmt.Sprint(got) != fmt.Sprint(want) {
		sh.Errorf("got %v, want the records of each key in their order: %v", got, want)
	}
}

func TestAReplayFollowsTheKeysOfItsTarget(t *testing.T) {
	sh := newShell(t)
	sh.create("dead", 1)
	sh.create("dead-too", 4)
	sh.create("orders", 4)
	var records []*kgo.Record
	for i := range 40 {
		key := fmt.Append(nil, "customer-", i)
		records = append(records, &kgo.Record{Topic: "dead", Key: key, Value: key},
			&kgo.Record{Topic: "dead-too", Partition: 3, Key: key, Value: key})
		if i < 20 {
			records = append(records, &kgo.Record{Topic: "orders", Partition: byCRC32(key, 4), Key: key, Value: key})
		}
	}
	sh.produce(records...)
	sh.run(sh.run("", "read dead* --json"), "write orders --json")
	for line := range strings.Lines(sh.run("", "read orders", "--format", `%k %p\n`)) {
		if key, partition, _ := strings.Cut(line, " "); partition != fmt.Sprintln(byCRC32([]byte(key), 4)) {
			t.Errorf("got %q, want the partition that librdkafka chooses", line)
		}
	}

	sh.create("empty", 4)
	sh.run("", "copy dead* empty")
	homes := slices.Compact(slices.Sorted(strings.Lines(sh.run("", "read empty", "--format", `%k %p\n`))))
	if len(homes) != 40 {
		t.Errorf("got %d places for the 40 keys of two topics", len(homes))
	}
	sh.create("same", 4)
	sh.run("", "copy dead same --as-is")
	sh.prints("", "read same -p 1,2,3")
	sh.refuses("into itself", "", "copy dead* dead-all")
	sh.refuses("no topic matches", "", "read nothing*")
}

func TestAReplayIsRefusedWhereItsKeyMayBeAnywhere(t *testing.T) {
	sh := newShell(t)
	sh.create("custom", 200)
	sh.run("k:v", "write dead -K :")
	sh.run(strings.Repeat("key:v\n", 100_001), "write custom -K : -p 0")
	sh.refuses("--by-key", "", "copy dead custom")
	sh.run("", "copy dead custom --by-key")
}

func TestACorrectionIsStored(t *testing.T) {
	sh := newShell(t)
	for i, text := range orderSchemas {
		topic := fmt.Sprint("dead-", i)
		id, payload := schema.AppendHeader(nil, schema.ID(sh.register(topic, text))), []byte(orderPayloads[i])
		indexes := 0
		if strings.HasPrefix(text, "syntax") {
			indexes = 2
		}
		sh.create(topic, 1)
		sh.produce(&kgo.Record{Topic: topic, Key: slices.Concat(id, payload), Value: slices.Concat(id, payload)},
			&kgo.Record{Topic: topic, Value: payload[indexes:], Headers: []kgo.RecordHeader{
				{Key: schema.ValueRecordHeader, Value: slices.Concat(id, payload[:indexes])},
			}})
		for format, quote := range map[string]string{"json": `"`, "csv": `""`} {
			exported, city := sh.run("", "read "+topic+" --"+format), quote+"city"+quote+":"+quote
			write := func(to, input string) { sh.run(input, "write "+topic+format+to+" --"+format) }
			write("-fixed", strings.ReplaceAll(exported, city+"Graz", city+"Linz"))
			sh.prints("Linz\t7\tLinz\nLinz\t7\t\n", "read "+topic+format+"-fixed --columns .city,.id,$key.city")
			write("-spaced", strings.ReplaceAll(exported, city, quote+"city"+quote+" : "+quote))
			if got, want := sh.content(topic+format+"-spaced"), sh.content(topic); !slices.Equal(got, want) {
				t.Errorf("%s: got %v for the same JSON, want the stored bytes %v", format, got, want)
			}
			sh.refuses("was changed", strings.ReplaceAll(exported, city+"Graz"+quote, quote+"city"+quote+":[1]"), "write "+topic+" --"+format)
		}
	}
	const unknown = `{"value":"\u0000\u0000\u0000\u0007\u0007","value_decoded":1}`
	sh.refuses("--no-decode", unknown, "write dead-0 --json")
	sh.run(unknown, "write dead-0 --json --no-decode")

	// The stored bytes of a JSON Schema are text, which can be edited too.
	sh.run(strings.Replace(sh.run("", "read dead-2 --json --last 1"), `\"Graz\"`, `\"Wien\"`, 1), "write edited --json")
	sh.prints("Wien\n", "read edited --columns .city")
}

func TestTombstonesFindTheirKeys(t *testing.T) {
	sh := newShell(t)
	for i, form := range [][3]string{{"-K | --tombstones", "", "%s|\n"}, {"--json", "", `{"key":%q,"value":null}` + "\n"}, {"--csv --tombstones", "key,value\n", "%s,\n"}} {
		topic, input := fmt.Sprint("people-", i), form[1]
		sh.create(topic, 6, "cleanup.policy=compact")
		for n := range 12 {
			key := fmt.Append(nil, "person-", n)
			sh.produce(&kgo.Record{Topic: topic, Partition: byCRC32(key, 6), Key: key, Value: key},
				&kgo.Record{Topic: topic, Partition: byCRC32(key, 4), Key: key, Value: key}) // It had four partitions.
			input += fmt.Sprintf(form[2], key)
		}
		sh.produce(&kgo.Record{Topic: topic, Partition: 2, Key: []byte("other"), Value: []byte("stays")})
		if sh.run(input, "write "+topic+" "+form[0]); sh.values(topic) != 1 {
			t.Errorf("%s: got %d values, want only that of the other key", form[0], sh.values(topic))
		}
	}
	sh.refuses("in partition 2", "other|", "write people-0 -K | --tombstones -p 1")
	sh.run(`{"key":"new","value":"a","partition":1} 
{"key":"new","value":null}
{"key":"other","value":null,"partition":2}`, "write people-0 --json")
	if got := sh.values("people-0"); got != 0 {
		t.Errorf("got %d values, want none", got)
	}
}

func TestTombstonesFindKeysOfOtherSchemas(t *testing.T) {
	sh := newShell(t)
	avro := func(fields string) string {
		return `{"type":"record","name":"K","fields":[{"name":"id","type":"int"}` + fields + `]}`
	}
	for i, versions := range [][]string{
		{avro(""), avro(`,{"name":"removed","type":"int","default":1}`), avro(`,{"name":"added","type":"string","default":"eu"}`)},
		{`syntax = "proto3"; message K { int32 id = 1; string removed = 2; }`, `syntax = "proto3"; message K { int32 id = 1; string added = 3; }`},
		{`{"properties":{"id":{"type":"integer"}}}`, `{"properties":{"id":{"type":"number"}}}`},
	} {
		topic := fmt.Sprint("users-", i)
		write := "write " + topic + " -K | --tombstones --key-subject " + topic
		sh.create(topic, 5, "cleanup.policy=compact")
		for _, text := range versions {
			sh.register(topic, text)
			sh.run(`{"id":7}|a`+"\n"+`{"id":8}|b`, write)
		}
		sh.refuses("--key-subject", `{"id":7}|`, "write "+topic+" -K | --tombstones")
		if sh.run(`{"id":7}|`, write); sh.values(topic) != len(versions) {
			t.Errorf("%s: got %d values, want the %d of the other key", versions[0], sh.values(topic), len(versions))
		}
	}
	sh.register("users-0", `"string"`)
	sh.refuses("--key-version", `"ann"|`, "write users-0 -K | --tombstones --key-subject users-0")
	sh.run(`"ann"|`, "write users-0 -K | --tombstones --key-subject users-0 --as-is")
}

func TestACompressedRecordIsWrittenAgain(t *testing.T) {
	sh := newShell(t)
	sh.create("large", 1)
	for _, value := range []string{"first", strings.Repeat("\x01text", 2<<20), "last"} {
		sh.produce(&kgo.Record{Topic: "large", Value: []byte(value)})
	}
	sh.run("", "copy large large-copy")
	for _, format := range []string{"json", "csv"} {
		sh.run(sh.run("", "read large --"+format), "write large-"+format+" --"+format)
	}
	for _, topic := range []string{"large-copy", "large-json", "large-csv"} {
		sh.prints("5 10485760 4 ", "read "+topic, "--format", "%V ")
	}
	noise := make([]byte, 2<<20)
	rand.NewChaCha8([32]byte{}).Read(noise)
	sh.refuses("compression does not make it fit", string(noise), "write large --whole -z gzip")
}

func TestACopyKeepsOldRecordsOrIsRefused(t *testing.T) {
	sh := newShell(t)
	sh.create("state", 2, "cleanup.policy=compact", "retention.ms=86400000")
	sh.produce(&kgo.Record{Topic: "state", Key: []byte("k"), Value: []byte("v"), Timestamp: time.Now().AddDate(-1, 0, 0)})
	exported := sh.run("", "read state --json")
	sh.run(exported, "write piped --json")
	sh.run("", "copy state copied")
	described, err := kadm.NewClient(sh.client).DescribeTopicConfigs(sh.world.Context, "piped", "copied")
	sh.must(err)
	for _, topic := range described {
		for _, one := range topic.Configs {
			if want, is := map[string]string{"cleanup.policy": "compact", "retention.ms": "86400000"}[one.Key]; is && one.MaybeValue() != want {
				t.Errorf("%s has %s=%s, want %s", topic.Name, one.Key, one.MaybeValue(), want)
			}
		}
	}
	sh.create("short", 2)
	sh.refuses("--allow-expired", exported, "write short --json")
	sh.refuses("--allow-expired", "", "copy state short --group refused")
	sh.prints("", "read short")
	sh.run("", "copy state short --group refused --new-times")
	sh.run("", "copy state short --group refused --new-times")
	sh.prints("v\n", "read short --from 1h")
	sh.run(exported, "write short --json --allow-expired")
	sh.create("stamped", 2, "message.timestamp.type=LogAppendTime")
	sh.refuses("--new-times", exported, "write stamped --json")
}

func TestEmptyCellsAreNull(t *testing.T) {
	sh := newShell(t)
	avro := func(kind string) string {
		return `{"type":"record","name":"R","fields":[{"name":"id","type":"int"},{"name":"a","type":` + kind + `}]}`
	}
	proto := func(fields string) string {
		return `syntax = "proto3"; import "google/protobuf/wrappers.proto"; message R { int32 id = 1; ` + fields + ` }`
	}
	for i, c := range [][2]string{
		{avro(`["null","string"]`), `"a":null`},
		{avro(`["null",{"type":"fixed","name":"U","size":16,"logicalType":"uuid"}]`), `"a":null`},
		{avro(`["null",{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}]`), `"a":null`},
		{avro(`["null",{"type":"enum","name":"E","symbols":["X"]}]`), `"a":null`},
		{avro(`"string","default":"none"`), `"a":"none"`},
		{avro(`"string"`), `"a":""`},
		{`{"properties":{"id":{"type":"integer"},"a":{"$ref":"#/$defs/t"}},"$defs":{"t":{"type":["string","null"]}}}`, `"a":null`},
		{`{"allOf":[{"properties":{"id":{"type":"integer"},"a":{"enum":["x",null]}}}]}`, `"a":null`},
		{`{"properties":{"id":{"type":"integer"},"a":{"type":"string"}}}`, ""},
		{`{"properties":{"id":{"type":"integer"},"a":{"type":"string"}},"required":["a"]}`, `"a":""`},
		{proto(`optional string a = 2;`), ""},
		{proto(`oneof one { bytes a = 2; string b = 3; }`), ""},
		{proto(`google.protobuf.StringValue a = 2;`), ""},
	} {
		topic := fmt.Sprint("rows-", i)
		sh.register(topic, c[0])
		sh.run("id,a\n1,\n", "write "+topic+" --csv --value-subject "+topic)
		sh.prints(strings.TrimSuffix(`{"id":1,`+c[1], ",")+"}\n", "read "+topic)
	}
	const table = "a,b,c\n,\"\",\"1\n2\"\n\"3\n\",,\"\"\n"
	sh.run(strings.Replace(table, "\n", "\n\n", 1), "write plain --csv")
	sh.prints(`{"a":null,"b":"","c":"1\n2"}`+"\n"+`{"a":"3\n","b":null,"c":""}`+"\n", "read plain")
	sh.prints(table, "read plain --csv --columns .a,.b,.c")
}

func TestFiltersCompareNumbersInEachFormat(t *testing.T) {
	sh := newShell(t)
	for i, text := range append([]string{""}, orderSchemas...) {
		topic := fmt.Sprint("orders-", i)
		write := "write " + topic + " --csv"
		if text != "" {
			sh.register(topic, text)
			write += " --value-subject " + topic + map[bool]string{true: " --value-message O"}[strings.HasPrefix(text, "syntax")]
		}
		sh.run("id,city\n50,a\n900,b\n9007199254740993,c\n", write)
		for condition, want := range map[string]string{
			".id == 900": "b", ".id != 900": "ac", ".id > 10000": "c", ".id < 1000": "ab", `.id == "50"`: "a", `.id > "100"`: "bc",
			".id == 9007199254740992": "", ".id * 2 == 100": "a", ".id | IN(50, 900)": "ab",
		} {
			if got := sh.run("", "read "+topic+" --columns .city --where", condition); strings.ReplaceAll(got, "\n", "") != want {
				t.Errorf("%s, %s: got %q, want %q", text, condition, got, want)
			}
		}
	}
	sh.register("nested", `syntax = "proto3"; import "google/protobuf/wrappers.proto"; import "google/protobuf/timestamp.proto";
		message N { repeated uint64 list = 1; map<string, N> by_name = 2; google.protobuf.Int64Value wrapped = 3; string text = 4;
		google.protobuf.Timestamp at = 5; }`)
	sh.run(`{"list":[9,10],"byName":{"a":{"wrapped":-5,"at":"2026-12-24 11:30+01"}},"text":"7"}`, "write nested --value-subject nested")
	sh.prints(`[10,-5,"7","2026-12-24T10:30:00Z"]`+"\n", "read nested --columns", "[(.list | max), .by_name.a.wrapped, .text, .by_name.a.at]")
}

func TestAFilterThatFailsIsAnError(t *testing.T) {
	sh := newShell(t)
	sh.run(`{"a":{"b":1}}`+"\n"+`{"a":"text"}`+"\nno JSON\n"+`{"a":{"b":2}}`, "write mixed")
	sh.refuses("2 records could not be evaluated", "", "read mixed --where .a.b>0")
	sh.prints("03", "read mixed --format %o --where (.a.b>0)?")
	sh.refuses("not committed", "", "read mixed --group strict --where .a.b>0")
	sh.prints("123", "read mixed --group strict --format %o")
}
