package schema

import (
	"math"
	"slices"
	"strings"
	"testing"
)

func TestHeader(t *testing.T) {
	if got := string(AppendHeader([]byte("x"), 258)); got != "x\x00\x00\x00\x01\x02" {
		t.Errorf("got %q", got)
	}
	for want, text := range map[ID]string{1: "", math.MaxInt32: "payload"} {
		id, payload, ok := SplitHeader(append(AppendHeader(nil, want), text...))
		if !ok || id != want || string(payload) != text {
			t.Errorf("got %d, %q, %t; want %d, %q", id, payload, ok, want, text)
		}
	}
	for _, data := range []string{"", "\x00\x00\x00\x00", "plain text"} {
		if _, _, ok := SplitHeader([]byte(data)); ok {
			t.Errorf("found a header in %q", data)
		}
	}
}

// unreadable is a schema that can read no other.
type unreadable struct {
	Schema
	format Type
	name   string
}

func (u unreadable) Type() Type { return u.format }

func (u unreadable) CheckReads(Schema) []Incompatibility {
	return []Incompatibility{{Kind: "KIND", Path: u.name, Reason: "reason"}}
}

func TestLevelsCheckTheirDirections(t *testing.T) {
	const backward = "the new schema cannot read data of the old one: New: reason (KIND)"
	const forward = "the old schema cannot read data of the new one: Old: reason (KIND)"
	proposed, earlier := unreadable{format: Avro, name: "New"}, unreadable{format: Avro, name: "Old"}
	for level, want := range map[Level][]string{
		None: nil, Backward: {backward}, Forward: {forward}, Full: {backward, forward},
		BackwardTransitive: {backward}, ForwardTransitive: {forward}, FullTransitive: {backward, forward},
	} {
		if got := level.Check(proposed, earlier); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", level, got, want)
		}
		got := level.Check(proposed, unreadable{format: JSON})
		if slices.Contains(got, "the schema type changes from JSON to AVRO") == (level == None) {
			t.Errorf("%s with another type: got %q", level, got)
		}
		if level.IsTransitive() == slices.Contains([]Level{None, Backward, Forward, Full}, level) {
			t.Errorf("%s: IsTransitive is %t", level, level.IsTransitive())
		}
	}
}

func TestParseLevel(t *testing.T) {
	for _, want := range Levels {
		if got, err := ParseLevel(" " + strings.ToLower(string(want)) + "\r\n"); got != want || err != nil {
			t.Errorf("got %q, %v; want %s", got, err, want)
		}
	}
	for _, text := range []string{"", "BACKWARDS"} {
		if _, err := ParseLevel(text); err == nil {
			t.Errorf("accepted %q", text)
		}
	}
}
