package avro

import (
	"fmt"
	"strings"
	"testing"
)

func wantIncompatibilities(t *testing.T, reader, writer, want string) {
	t.Helper()
	var got []string
	for _, found := range mustParse(t, reader).CheckReads(mustParse(t, writer)) {
		got = append(got, found.Path+" "+found.Kind)
	}
	if strings.Join(got, ", ") != want {
		t.Errorf("reader %.300s\nwriter %.300s\ngot %q, want %q", reader, writer, got, want)
	}
}

func TestSchemaResolution(t *testing.T) {
	const enum, fixed = `{"type":"enum","name":"E","symbols":`, `{"type":"fixed","name":"F","size":`
	for _, c := range [][3]string{
		{`"double"`, `["int","long","float"]`, ""},
		{`["null","string"]`, `"bytes"`, ""},
		{`"int"`, `"long"`, "int TYPE_MISMATCH"},
		{`"int"`, `["null","int"]`, "int TYPE_MISMATCH"},
		{`["null","int"]`, `"string"`, "union MISSING_UNION_BRANCH"},
		{enum + `["A"]}`, enum + `["A","B"]}`, "E MISSING_ENUM_SYMBOLS"},
		{enum + `["A"],"default":"A"}`, enum + `["A","B"]}`, ""},
		{fixed + `1}`, fixed + `2}`, "F FIXED_SIZE_MISMATCH"},
		{"[" + fixed + `1,"aliases":["a.G"]}]`, `{"type":"fixed","name":"a.G","size":1}`, ""},
		{record("a.R"), record("b.R", `a "int"`), ""},
		{record("R", `a "int"`), record("S"), "R NAME_MISMATCH, R.a READER_FIELD_MISSING_DEFAULT_VALUE"},
		{record("R", `a "int","default":1`, `b "int","aliases":["c"]`), record("R", `c "int"`), ""},
		{record("R", `b "int","aliases":["c"]`), record("R", `b "int"`, `c "int"`), "R.b AMBIGUOUS_FIELD_ALIAS"},
		{
			record("R", `lines ["null",`+array(record("Line", `price "int"`))+"]"),
			record("R", "lines "+array(record("Line", `price "double"`))), "R.lines[].price TYPE_MISMATCH",
		},
	} {
		wantIncompatibilities(t, c[0], c[1], c[2])
	}
}

// The reader's B contains x.A, which cannot read the writer's A. The field "first" is readable by y.A, but a
// check that assumed success within the cycle would remember B as readable for the field "second".
func TestFailureWithinACycleReachesEveryUse(t *testing.T) {
	cycle := func(last string) string { return record("x.A", "b "+record("B", `a ["null","A"]`), last) }
	wantIncompatibilities(t,
		record("R", "first ["+cycle(`n "int"`)+","+record("y.A")+"]", `second "x.B"`),
		record("R", "first "+cycle(`n "long"`), `second "x.B"`), "R.second.a.n TYPE_MISMATCH")
}

func TestComparisonIsBounded(t *testing.T) {
	wantIncompatibilities(t, doubling(500, "", `n "int"`), doubling(500, "", `n "long"`), "union.n TYPE_MISMATCH")
	var namesakes, fields []string
	for i := range 500 {
		namesakes = append(namesakes, record(fmt.Sprintf("n%d.R", i)))
		fields = append(fields, fmt.Sprintf(`f%d "int"`, i))
	}
	union := "[" + strings.Join(namesakes, ",") + "]"
	wantIncompatibilities(t, union, union, "union LIMIT_EXCEEDED")
	found := mustParse(t, record("R", fields...)).CheckReads(mustParse(t, record("R")))
	if len(found) != maxIncompatibilities {
		t.Errorf("got %d incompatibilities", len(found))
	}
}
