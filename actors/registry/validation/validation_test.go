package validation

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/actors/registry/registrytest"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// laggingRegistry has a local catalog that may be behind. A nil catalog is unavailable.
type laggingRegistry struct {
	local, latest *catalog.Catalog
	syncs         int
}

func (r *laggingRegistry) Current() (*catalog.Catalog, error) {
	if r.local == nil {
		return nil, errors.New("loading")
	}
	return r.local, nil
}

func (r *laggingRegistry) Sync(ctx context.Context) (*catalog.Catalog, error) {
	if r.syncs++; r.latest == nil {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return r.latest, nil
}

// filledCatalog has the IDs 1 to 5 in the default context, and 1 in the context eu.
func filledCatalog(t testing.TB) *catalog.Catalog {
	store := registrytest.NewStore()
	for _, one := range [][3]string{
		{"t-value", "AVRO", `"string"`},
		{"t-key", "AVRO", `"int"`},
		{"shop.Order", "AVRO", `{"type":"record","name":"shop.Order","fields":[]}`},
		{"t-shop.B", "PROTOBUF", `syntax = "proto3"; package shop; message A {} message B { string s = 1; }`},
		{"Item", "JSON", `{"title":"Item","type":"object","required":["price"]}`},
		{":.eu:t-value", "AVRO", `"boolean"`},
	} {
		body, w := fmt.Sprintf(`{"schemaType":%q,"schema":%q}`, one[1], one[2]), httptest.NewRecorder()
		r := httptest.NewRequest("POST", "/subjects/"+one[0]+"/versions", strings.NewReader(body))
		r.Header.Set("Content-Type", "application/json")
		if store.Handler().ServeHTTP(w, r); w.Code != 200 {
			t.Fatal(w.Body)
		}
	}
	return currentOf(store)
}

func rulesOf(configs string) *Rules {
	all := map[string]string{}
	for one := range strings.FieldsSeq(configs) {
		name, value, _ := strings.Cut(one, "=")
		all[name] = value
	}
	return &Rules{SchemaValidation: kafkaconfig.SchemaValidationOf(all), Topic: "t"}
}

func framed(id schema.ID, payload string) []byte {
	return append(schema.AppendHeader(nil, id), payload...)
}

func batchOf(values ...[]byte) batch.Batch {
	var records []batch.Record
	for _, value := range values {
		records = append(records, batch.Record{Value: value})
	}
	return batch.Build(batch.Options{}, records...)
}

func acceptedAtOnce(t testing.TB, registry Registry, rules *Rules, b batch.Batch) bool {
	fastPath := NewFastPath(registry, rules)
	if _, err := (batch.Rules{Inspector: fastPath}).Check(b); err != nil {
		t.Fatal(err)
	}
	return fastPath.Accepted()
}

const (
	byID, byPayload, keysByID = "value.schema.validation=id ", "value.schema.validation=payload ", "key.schema.validation=id "
	byRecord, byTopicRecord   = "value.subject.name.strategy=RecordNameStrategy", "value.subject.name.strategy=TopicRecordNameStrategy"
)

func TestRecordsAreAcceptedOrNamed(t *testing.T) {
	filled := filledCatalog(t)
	registry := &laggingRegistry{local: filled, latest: filled}
	for _, test := range []struct {
		configs    string
		key, value []byte
		refusal    string
	}{
		{byID, []byte("any"), framed(1, "not decoded"), ""},
		{byID, nil, []byte{}, "the value does not begin"},
		{byID, nil, []byte("\x01\x00\x00\x00\x01"), "does not begin"},
		{byID, nil, framed(2, ""), `ID 2, which is not registered under subject "t-value"`},
		{byID, nil, framed(0, ""), "ID 0"},
		{byID, nil, framed(-1, ""), "ID -1"},
		{keysByID, framed(2, ""), []byte("any"), ""},
		{keysByID + byID, framed(1, ""), framed(1, ""), "the key has schema ID 1"},
		{byPayload, nil, framed(1, "\x02a"), ""},
		{byPayload, nil, framed(1, "\x02ab"), "does not match schema ID 1: "},
		{byPayload + "schema.context=eu", nil, framed(1, "\x01"), ""},
		{byID + "schema.context=us", nil, framed(1, ""), ":.us:t-value"},
		{byID + byRecord, nil, framed(3, ""), ""},
		{byID + byRecord, nil, framed(99, ""), "not registered"},
		{byID + byTopicRecord, nil, framed(3, ""), "t-shop.Order"},
		{byPayload + byTopicRecord, nil, framed(4, "\x02\x02\x0a\x01a"), ""},
		{byPayload + byTopicRecord, nil, framed(4, "\x02\x02\x0a\x05a"), "does not match"},
		{byID + byTopicRecord, nil, framed(4, "\x00"), "t-shop.A"},
		{byID + byTopicRecord, nil, framed(4, "\x02\x08"), "selects no message"},
		{byPayload + byRecord, nil, framed(5, `{"price":1}`), ""},
		{byPayload + byRecord, nil, framed(5, `{}`), "price"},
	} {
		for _, headers := range [][]batch.RecordHeader{nil, {{Key: "h"}}} {
			for codec := range batch.Zstd + 1 {
				rules := rulesOf(test.configs)
				b := batch.Build(batch.Options{Codec: codec}, batch.Record{}, batch.Record{Key: test.key, Value: test.value, Headers: headers})
				if got := acceptedAtOnce(t, registry, rules, b); got != (test.refusal == "" && !needsSchema(rules.Value)) {
					t.Errorf("%q, %v: the fast path says %v", test, codec, got)
				}
				err := NewValidator(registry).Validate(t.Context(), rules, b)
				if test.refusal == "" && err == nil {
					continue
				}
				refused, is := errors.AsType[*batch.RecordsError](err)
				if !is || test.refusal == "" || refused.Records[0].Index != 1 || !strings.Contains(refused.Records[0].Message, test.refusal) {
					t.Fatalf("%q, %v: got %v", test, codec, err)
				}
			}
		}
	}
	collision := batchOf(framed(1, ""), framed(1+cachedIDs, ""))
	if acceptedAtOnce(t, registry, rulesOf(byID), collision) || NewValidator(registry).Validate(t.Context(), rulesOf(byID), collision) == nil {
		t.Error("an accepted ID lets the next one pass")
	}
}

func TestARequestSyncsOnceAndOnlyOnAMiss(t *testing.T) {
	empty, filled := catalog.NewBuilder().Snapshot(), filledCatalog(t)
	synctest.Test(t, func(t *testing.T) {
		for name, test := range map[string]struct {
			local, latest *catalog.Catalog
			code          protocol.Code
			syncs         int
		}{
			"known":       {filled, nil, protocol.None, 0},
			"new":         {empty, filled, protocol.None, 1},
			"just loaded": {nil, filled, protocol.None, 1},
			"unknown":     {empty, empty, protocol.InvalidRecord, 1},
			"unreachable": {empty, nil, protocol.NotEnoughReplicas, 1},
			"loading":     {nil, nil, protocol.NotEnoughReplicas, 1},
		} {
			for configs, id := range map[string]schema.ID{byID: 1, byID + byRecord: 3} {
				registry := &laggingRegistry{local: test.local, latest: test.latest}
				validator := NewValidator(registry)
				for range 2 {
					if err := validator.Validate(t.Context(), rulesOf(configs), batchOf(framed(id, ""))); protocol.CodeOf(err) != test.code || registry.syncs != test.syncs {
						t.Errorf("%s, %s: got %v after %d syncs", name, configs, err, registry.syncs)
					}
				}
			}
		}
	})
}

func TestDecodingIsBounded(t *testing.T) {
	validator, rules := NewValidator(&laggingRegistry{local: filledCatalog(t)}), rulesOf(byPayload)
	rules.Redact = true
	err := validator.Validate(t.Context(), rules, batchOf(slices.Repeat([][]byte{framed(1, "x")}, 500)...))
	if refused, is := errors.AsType[*batch.RecordsError](err); !is || len(refused.Records) != batch.MaxRecordErrors || !strings.HasSuffix(err.Error(), "ID 1") {
		t.Errorf("many invalid records: got %v", err)
	}
	if err := validator.Validate(t.Context(), rules, batchOf(framed(1, strings.Repeat("x", maxPayloadBytes+1)))); !strings.Contains(fmt.Sprint(err), "at most") {
		t.Errorf("a huge payload: got %v", err)
	}
	for range largePayloads {
		largePayloadSlots <- struct{}{}
		t.Cleanup(func() { <-largePayloadSlots })
	}
	ctx, cancel := context.WithCancel(t.Context())
	if err := validator.Validate(ctx, rules, batchOf(framed(1, "\x00"))); err != nil {
		t.Errorf("a small payload beside large ones: got %v", err)
	}
	cancel()
	if err := validator.Validate(ctx, rules, batchOf(framed(1, strings.Repeat("x", largePayloadBytes+1)))); !errors.Is(err, context.Canceled) {
		t.Errorf("a large payload of a request that has ended: got %v", err)
	}
}

// BenchmarkFastPath checks a batch of 150 records of 100 bytes, with and without ID validation.
func BenchmarkFastPath(b *testing.B) {
	registry, rules := &laggingRegistry{local: filledCatalog(b)}, rulesOf(byID)
	sent := batchOf(slices.Repeat([][]byte{framed(1, strings.Repeat("x", 95))}, 150)...)
	b.Run("off", func(b *testing.B) {
		for b.Loop() {
			if _, err := batch.Check(sent, 0); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("id", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if !acceptedAtOnce(b, registry, rules, sent) {
				b.Fatal("the batch is not accepted")
			}
		}
	})
}

func TestARecordHeaderNamesTheSchema(t *testing.T) {
	filled := filledCatalog(t)
	registry := &laggingRegistry{local: filled, latest: filled}
	headerOf := func(subject, indexes string) []byte {
		v, err := filled.Version(subject, catalog.Latest, catalog.Live)
		if err != nil {
			t.Fatal(err)
		}
		guid := v.GUID()
		return slices.Concat([]byte{1}, guid[:], []byte(indexes))
	}
	for _, test := range []struct {
		configs        string
		header         []byte
		value, refusal string
	}{
		{byID, headerOf("t-value", ""), "any", ""},
		{byID, framed(1, ""), "any", ""},
		{byID, nil, string(framed(1, "")), ""},
		{byID, headerOf("t-key", ""), string(framed(1, "")), "schema GUID"},
		{byID, headerOf(":.eu:t-value", ""), "any", "not registered"},
		{byID, framed(0, ""), "any", "not registered"},
		{byID, []byte{}, string(framed(1, "")), "neither a GUID nor an id"},
		{byPayload, headerOf("t-value", ""), "\x02a", ""},
		{byPayload, headerOf("t-value", ""), "\x04a", "does not match"},
		{byPayload + "schema.context=eu", headerOf(":.eu:t-value", ""), "\x01", ""},
		{byPayload + byTopicRecord, headerOf("t-shop.B", "\x02\x02"), "\x0a\x01a", ""},
		{byPayload + byTopicRecord, headerOf("t-shop.B", "\x02\x02"), "", ""},
		{byPayload + byTopicRecord, headerOf("t-shop.B", "\x00"), "", `subject "t-shop.A"`},
		{byPayload + byTopicRecord, headerOf("t-shop.B", ""), "\x02\x02", "no message indexes"},
	} {
		rules := rulesOf(test.configs)
		b := batch.Build(batch.Options{}, batch.Record{Value: []byte(test.value), Headers: []batch.RecordHeader{
			{Key: schema.ValueRecordHeader, Value: []byte("replaced")},
			{Key: schema.ValueRecordHeader, Value: test.header}, {Key: "trace", Value: []byte("1")},
		}})
		err := NewValidator(registry).Validate(t.Context(), rules, b)
		if (err == nil) != (test.refusal == "") || err != nil && !strings.Contains(err.Error(), test.refusal) {
			t.Errorf("%+v: got %v", test, err)
		}
		if got := acceptedAtOnce(t, registry, rules, b); got != (test.configs == byID && err == nil) {
			t.Errorf("%+v: the fast path accepts: %t", test, got)
		}
	}
}

func TestAWriterThatCountsMapFieldsIsAcceptedUnderItsRecordName(t *testing.T) {
	store := registrytest.NewStore()
	r := httptest.NewRequest("POST", "/subjects/E.A/versions", strings.NewReader(`{"schemaType":"PROTOBUF","schema":
		"syntax='proto3'; message E { map<int32, E> m = 1; message A { int32 a = 1; } message B { int32 a = 1; int32 b = 2; } }"}`))
	r.Header.Set("Content-Type", "application/json")
	store.Handler().ServeHTTP(httptest.NewRecorder(), r)
	validator := NewValidator(&laggingRegistry{local: currentOf(store), latest: currentOf(store)})
	byText, countingAll, onlyB := framed(1, "\x04\x00\x00\x08\x05"), framed(1, "\x04\x00\x02\x08\x05"), framed(1, "\x04\x00\x02\x10\x05")
	if err := validator.Validate(t.Context(), rulesOf(byPayload+byRecord), batchOf(byText, countingAll)); err != nil {
		t.Error(err)
	}
	err := validator.Validate(t.Context(), rulesOf(byPayload+byRecord), batchOf(countingAll, onlyB))
	if !strings.Contains(fmt.Sprint(err), "record 1 of") {
		t.Errorf("a record that can only be an E.B: got %v", err)
	}
}

func TestASchemaOfHiddenSubjectsIsLikeOneThatIsNotRegistered(t *testing.T) {
	filled := filledCatalog(t)
	validator := NewValidator(&laggingRegistry{local: filled, latest: filled})
	refusal := func(configs string, id schema.ID, hidden string) string {
		rules := rulesOf(configs)
		rules.IsHidden = func(subject string) bool { return subject == hidden }
		err := validator.Validate(t.Context(), rules, batchOf(framed(id, "")))
		if refused, is := errors.AsType[*batch.RecordsError](err); is {
			return strings.Replace(refused.Records[0].Message, fmt.Sprint("ID ", id), "ID", 1)
		}
		return fmt.Sprint(err)
	}
	for _, configs := range []string{byID, byPayload, byID + byRecord, byPayload + byTopicRecord} {
		if got, want := refusal(configs, 3, "shop.Order"), refusal(configs, 99, ""); got != want {
			t.Errorf("%s: got %q, want %q", configs, got, want)
		}
	}
	if got := refusal(byPayload+byRecord, 3, "Item"); got != "<nil>" {
		t.Errorf("a visible schema is refused: %s", got)
	}
}
