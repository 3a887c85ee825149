package catalog

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

// topic is a log and the state that it gives.
type topic struct {
	testing.TB
	*Builder
	log []Record // by offset; compaction leaves a nil key
}

func newTopic(t testing.TB, log ...Record) *topic {
	t.Helper()
	p := &topic{TB: t, Builder: NewBuilder()}
	p.append(log...)
	return p
}

func (p *topic) append(records ...Record) {
	p.Helper()
	for _, r := range records {
		if r.Key != nil {
			if err := p.Apply(int64(len(p.log)), r); err != nil {
				p.Fatal(err)
			}
		}
		p.log = append(p.log, r)
	}
}

func (p *topic) must(records []Record, _ any, err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
	p.append(records...)
}

func (p *topic) register(proposal *Proposal) *Version {
	p.Helper()
	records, v, err := p.Snapshot().Register(proposal)
	p.must(records, v, err)
	return v
}

func (p *topic) purge(subject string) {
	p.Helper()
	p.must(p.Snapshot().DeleteSubject(subject, false))
	p.must(p.Snapshot().DeleteSubject(subject, true))
}

// compacted replays the log without the records that compaction may remove and that removes selects.
func (p *topic) compacted(removes func() bool) *topic {
	p.Helper()
	last, kept := map[string]int{}, map[string]bool{}
	for i, r := range p.log {
		last[string(r.Key)] = i
	}
	log := make([]Record, len(p.log))
	for i, r := range p.log {
		k := string(r.Key)
		if isRemovable := !kept[k] && (i < last[k] || r.Value == nil); !isRemovable || !removes() {
			log[i], kept[k] = r, true
		}
	}
	return newTopic(p.TB, log...)
}

func always() bool { return true }

func propose(subject, text string, references ...Reference) *Proposal {
	return &Proposal{Subject: subject, Type: schema.Avro, Text: text, References: references, Limits: schema.DefaultLimits, DefaultLevel: schema.None}
}

func fixed(size int) string { return fmt.Sprintf(`{"type":"fixed","name":"F","size":%d}`, size) }

func raw(key, value string) Record { return Record{Key: []byte(key), Value: []byte(value)} }

func (r Record) String() string { return fmt.Sprintf("%s=%s", r.Key, r.Value) }

// foreign returns a version as old releases of Karapace write it.
func foreign(subject string, version, id int, text string) Record {
	return raw(fmt.Sprintf(`{"subject": %q, "version": %d, "magic": 1, "keytype": "SCHEMA"}`, subject, version),
		fmt.Sprintf(`{"deleted": false, "id": %d, "schema": %q, "subject": %q, "version": %d}`, id, text, subject, version))
}

var importMode = raw(`{"keytype":"MODE","subject":null,"magic":0}`, `{"mode":"IMPORT"}`)

func codeOf(err error) int {
	if refusal, ok := errors.AsType[*Error](err); ok {
		return refusal.Code
	}
	return 0
}

// describe prints everything that a client can observe.
func describe(c *Catalog) string {
	var b strings.Builder
	fmt.Fprintln(&b, c.Counts(), c.Contexts())
	for _, v := range c.List(":*:", All) {
		fmt.Fprintln(&b, string(v.record().Value), c.HasID(v.Subject, v.ID), c.SubjectsOf(v.context(), v.ID), len(c.Referrers(v, Live)), len(c.Referrers(v, All)))
	}
	describeTable(&b, c.configs)
	describeTable(&b, c.modes)
	describeTable(&b, c.maxIDs)
	describeTable(&b, c.reservations)
	return b.String()
}

func describeTable[V any](b *strings.Builder, t table[V]) {
	for k, v := range t.from("") {
		fmt.Fprintf(b, "%q %s\n", k, mustMarshal(v))
	}
}

func TestRecordsAreSpelledAsConfluentSpellsThem(t *testing.T) {
	p := newTopic(t)
	p.register(propose(`:.eu:a<"é>`, `"int"`))
	p.purge(`:.eu:a<"é>`)
	records, err := p.Snapshot().UpdateConfig("", Config{Level: schema.Full}, nil)
	p.must(records, nil, err)
	records, err = p.Snapshot().SetMode("s", ReadOnly, false)
	p.must(records, nil, err)
	var got string
	for _, r := range p.log {
		got += fmt.Sprintf("\n%s=%s", r.Key, r.Value)
	}
	want := `
{"keytype":"CONTEXT","tenant":"default","context":".eu","magic":0}={"context":".eu","tenant":"default"}
{"keytype":"SCHEMA","subject":":.eu:a<\"é>","version":1,"magic":1}={"subject":":.eu:a<\"é>","version":1,"id":1,"schema":"\"int\"","deleted":false}
{"keytype":"DELETE_SUBJECT","subject":":.eu:a<\"é>","magic":0}={"subject":":.eu:a<\"é>","version":1}
{"keytype":"NOOP","subject":":.eu:__reserved_id_0000000001","magic":0}={"context":".eu","id":1,"sha256":"a4c5271d2ed145f012c758967b93c2948c7445643ad5a2d8d57a759dc3f3ccd3"}
{"keytype":"SCHEMA","subject":":.eu:a<\"é>","version":1,"magic":1}=
{"keytype":"CONFIG","subject":null,"magic":0}={"compatibilityLevel":"FULL"}
{"keytype":"MODE","subject":"s","magic":0}={"subject":"s","mode":"READONLY"}`
	if got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

var unreadableRecords = []Record{
	raw(``, `{}`), raw(`text`, `{}`), raw(`{}`, `{}`), raw(`{"keytype":"OTHER"}`, `{}`),
	raw(`{"keytype":"SCHEMA","subject":"s"}`, `{"id":2,"schema":"x"}`),
	raw(`{"keytype":"SCHEMA","subject":7,"version":1}`, `{"id":2,"schema":"x"}`),
	raw(`{"keytype":"SCHEMA","subject":"s","version":2}`, `{"id":2,"schema":"x"`),
	raw(`{"keytype":"SCHEMA","subject":"s","version":2}`, `{"schema":"x"}`),
	raw(`{"keytype":"SCHEMA","subject":"s","version":2}`, `{"id":2}`),
	raw(`{"keytype":"SCHEMA","subject":"s","version":2}`, `{"id":4294967298,"schema":"x"}`),
	raw(`{"keytype":"SCHEMA","subject":"s","version":2}`, `{"id":2,"schema":"x","schemaType":"XML"}`),
	raw(`{"keytype":"SCHEMA","subject":"s","version":2}`, `{"id":2,"schema":"x","references":{}}`),
	raw(`{"keytype":"CONFIG"}`, `{"compatibilityLevel":"SIDEWAYS"}`), raw(`{"keytype":"MODE"}`, `{}`),
	raw(`{"keytype":"DELETE_SUBJECT","subject":"s"}`, `[]`),
	raw(`{"keytype":"NOOP","subject":"__reserved_id_0000000002"}`, `{"id":3}`),
	foreign("other", 1, 1, `["int","null"]`),
}

func TestAnUnreadableRecordChangesNothingAndCanBeDeleted(t *testing.T) {
	p := newTopic(t, foreign("s", 1, 1, `["null","int"]`))
	want := describe(p.Snapshot())
	for _, r := range unreadableRecords {
		if err := p.Apply(42, r); err == nil || !strings.Contains(err.Error(), "offset 42") || describe(p.Snapshot()) != want {
			t.Errorf("%s: got %v and %s", r, err, describe(p.Snapshot()))
		}
		p.append(Record{Key: r.Key})
	}
}

func FuzzApply(f *testing.F) {
	for _, r := range append([]Record{importMode, foreign("s", 2, 2, fixed(1))}, unreadableRecords...) {
		f.Add(r.Key, r.Value)
	}
	f.Fuzz(func(t *testing.T, key, value []byte) {
		p := newTopic(t, foreign("s", 1, 1, `"int"`))
		before := describe(p.Snapshot())
		if err := p.Apply(1, Record{Key: key, Value: value}); describe(p.Snapshot()) != before && err != nil {
			t.Errorf("the state changed despite %v", err)
		}
	})
}

func TestARedpandaWriteThatLostItsRaceIsIgnored(t *testing.T) {
	write := func(sequence int, subject string, id int) Record {
		return raw(fmt.Sprintf(`{"keytype":"SCHEMA","subject":%q,"version":1,"magic":1,"seq":%d,"node":0}`, subject, sequence),
			fmt.Sprintf(`{"id":%d,"schema":%q}`, id, fixed(len(subject))))
	}
	for _, shift := range []int{0, 5} {
		p := newTopic(t, append(make([]Record, shift), write(0, "a", 1), write(0, "bb", 1), write(2, "bb", 2))...)
		if c := p.Snapshot(); !c.HasID("a", 1) || c.HasID("bb", 1) || !c.HasID("bb", 2) {
			t.Errorf("with offsets shifted by %d: %s", shift, describe(c))
		}
	}
}

func TestImportedTextIsFoundByContent(t *testing.T) {
	const badDefault = `{"type":"record","name":"R","fields":[{"name":"a","type":"int","default":"x"}]}`
	for _, test := range []struct{ stored, subject, sent string }{
		{`{"name": "F", "size": 1, "type": "fixed"}`, "s", fixed(1)},
		{`{"name": "F", "size": 1, "type": "fixed"}`, "other", fixed(1)},
		{`{"type": "string"}`, "s", `"string"`},
		{`{"type": "string"}`, "other", `{"type":"string"}`},
		{badDefault, "s", " " + badDefault},
		{`not Avro`, "s", `not Avro`},
	} {
		p := newTopic(t, foreign("s", 1, 70, test.stored), foreign("s", 2, 71, `"long"`))
		if v := p.register(propose(test.subject, test.sent)); v.ID != 70 || v.Number != 1 || v.Text() != test.stored {
			t.Errorf("%v: registered %s", test, v.record())
		}
		if v, err := p.Snapshot().Lookup(propose(test.subject, test.sent), Live); err != nil || v.ID != 70 {
			t.Errorf("%v: found %v, %v", test, v, err)
		}
	}
}

func TestADeletedIDKeepsItsMeaningAfterCompaction(t *testing.T) {
	p := newTopic(t, foreign("s", 1, 9, fixed(1)))
	p.purge("s")
	p = p.compacted(always)
	if v := p.register(propose("s", fixed(2))); v.ID != 10 || v.Number != 1 {
		t.Errorf("got %s, want version 1 with id 10", v.record())
	}
	p.append(importMode)
	for text, want := range map[string]int{fixed(1): 0, fixed(2): CodeNotPermitted} {
		proposal := propose("t", text)
		proposal.ID = new(schema.ID(9))
		if _, _, err := p.Snapshot().Register(proposal); codeOf(err) != want {
			t.Errorf("import of %s: got %v, want code %d", text, err, want)
		}
	}
}

func TestIDsAndVersionsDoNotWrapAround(t *testing.T) {
	for _, r := range []Record{foreign("s", math.MaxInt32, 1, `"int"`), foreign("s", 1, math.MaxInt32, `"int"`)} {
		if _, _, err := newTopic(t, r).Snapshot().Register(propose("s", `"long"`)); codeOf(err) != CodeNotPermitted {
			t.Errorf("after %s: got %v", r, err)
		}
	}
}

func TestIndirectReferencesCountOnceTowardsTheLimit(t *testing.T) {
	p := newTopic(t)
	var references []Reference
	for i := range 40 { // Each schema refers to all earlier ones, which makes 2^39 paths.
		name := fmt.Sprint("T", i)
		p.register(propose(name, `{"type":"fixed","size":1,"name":"`+name+`"}`, references...))
		references = append(references, Reference{name, name, 1})
	}
	for limit, want := range map[int]int{39: CodeInvalidSchema, 40: 0} {
		proposal := propose("s", `["T0"]`, references[39])
		proposal.Limits.References = limit
		if _, _, err := p.Snapshot().Register(proposal); codeOf(err) != want {
			t.Errorf("limit %d: got %v, want code %d", limit, err, want)
		}
	}
}

func TestParsingIsLazyAndBounded(t *testing.T) {
	p := newTopic(t)
	const versions = maxCachedSchemas + 10
	for i := 1; i <= versions; i++ {
		p.append(foreign("s", i, i, fixed(i)))
	}
	parsed := p.state.cache.stored.entries.Len
	if p.register(propose("s", fixed(1))); parsed() > 1 {
		t.Errorf("loading and finding a version parsed %d schemas", parsed())
	}
	if p.register(propose("s", `"int"`)); parsed() > maxComparedVersions+1 {
		t.Errorf("a write parsed %d schemas", parsed())
	}
	for id := range schema.ID(versions) {
		if _, err := p.Snapshot().Parsed("", id+1); err != nil || parsed() > maxCachedSchemas {
			t.Fatalf("got %v with %d cached schemas", err, parsed())
		}
	}
}

func TestAKnownProposalIsParsedOnlyToBeCompared(t *testing.T) {
	record := func(fields int) string {
		var list []string
		for i := range fields {
			list = append(list, fmt.Sprintf(`{"name":"f%d","type":"int"}`, i))
		}
		return `{"type":"record","name":"R","fields":[` + strings.Join(list, ",") + `]}`
	}
	p, text := newTopic(t), record(500)
	want := p.register(propose("s", text))
	c := p.Snapshot()
	allocations := testing.AllocsPerRun(3, func() {
		if got, err := c.Lookup(propose("s", text), Live); err != nil || got.ID != want.ID {
			t.Errorf("got %v and %v, want %v", got, err, want)
		}
	})
	if allocations > 100 {
		t.Errorf("got %v allocations for a repeated lookup", allocations)
	}
	p.register(propose("other", record(1)))
	again := propose("other", text)
	again.DefaultLevel = schema.Backward
	if _, _, err := p.Snapshot().Register(again); codeOf(err) != CodeIncompatible {
		t.Errorf("got %v for new fields without defaults", err)
	}
	shallow := propose("new", text)
	shallow.Limits.Depth = 1
	if _, _, err := p.Snapshot().Register(shallow); codeOf(err) != CodeInvalidSchema {
		t.Errorf("got %v beyond a lower limit", err)
	}
}

func TestHasIDDoesNotAllocate(t *testing.T) {
	c := newTopic(t, foreign("s", 1, 1, `"int"`), foreign(":.eu:s", 1, 2, `"int"`)).Snapshot()
	allocations := testing.AllocsPerRun(10, func() {
		if !c.HasID("s", 1) || !c.HasID(":.:s", 1) || !c.HasID(":.eu:s", 2) || c.HasID("s", 2) || c.HasID("t", 1) {
			t.Error("got a wrong answer")
		}
	})
	if allocations != 0 {
		t.Errorf("got %v allocations", allocations)
	}
}

func TestNumberOfARemovedReferenceIsNotUsedAgain(t *testing.T) {
	p := newTopic(t)
	target := p.register(propose("item", fixed(1)))
	p.register(propose("list", `{"type":"array","items":"F"}`, Reference{"F", "item", 1}))
	p.must(p.Snapshot().DeleteSubject("list", false))
	p.append(Record{Key: target.record().Key}) // Another registry allows this deletion.
	if v := p.register(propose("item", fixed(2))); v.Number != 2 {
		t.Fatalf("got version %d, to which the list's ID still refers", v.Number)
	}
}
