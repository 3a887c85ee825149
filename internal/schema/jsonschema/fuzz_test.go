package jsonschema

import (
	"errors"
	"testing"
)

func FuzzSchemasAndPayload(f *testing.F) {
	for _, lines := range evolutions(f) {
		f.Add(lines[2], lines[1], []byte(`{"a":1,"b":["x",2.5e1]}`))
	}
	f.Fuzz(func(t *testing.T, readerText, writerText string, payload []byte) {
		reader, err := parse(readerText)
		if err != nil {
			return
		}
		if mustParse(t, reader.Canonical()).canonical != reader.Canonical() ||
			mustParse(t, reader.Normalized()).normalized != reader.Normalized() {
			t.Fatal("the stored text changes when it is parsed again")
		}
		refused, isInvalid := errors.AsType[*violation](reader.Validate(payload))
		writer, err := parse(writerText)
		if err == nil && reader.CheckReads(writer) == nil && writer.Validate(payload) == nil && isInvalid {
			t.Fatalf("a compatible reader refuses the payload: %v", refused)
		}
	})
}

// FuzzPattern relies on a pattern matching exactly if a lookahead for the pattern does.
func FuzzPattern(f *testing.F) {
	f.Add(`^(?!b)[\s\u0061]{1,3}(?<=a)\p{L}|x`, "aé")
	f.Fuzz(func(t *testing.T, source, text string) {
		set := patternSet{bySource: map[string]*pattern{}}
		plain, err := set.compile(source)
		ahead, aheadErr := set.compile("(?=" + source + ")")
		if err != nil || aheadErr != nil {
			return
		}
		b := validationBudget(len(source), len(text))
		if b.match(plain.(*pattern), text) != b.match(ahead.(*pattern), text) && b.err == nil {
			t.Fatal("the pattern and its lookahead disagree")
		}
	})
}
