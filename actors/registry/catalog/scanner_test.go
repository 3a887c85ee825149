package catalog

import (
	"encoding/json"
	"testing"
	"unicode/utf8"
)

func FuzzScannerAgreesWithEncodingJSON(f *testing.F) {
	for _, seed := range []string{
		``, `{}`, `null`, `{,}`, `{"a":1,}`, `{"a":01}`, `{"a":}`, `{"a":1}x`, `{"a":nul}`, `{"a":"\x"}`, `{"a":"\`, "{\"a\":\"\n\"}", `{"a":[}]}`,
		"\r\n" + `{ "a" : -1.5e3 , "b":[ {"c":"]\"}"} ], "\u0064":"\ud83d\ude00é\n", "e":"\"\\\/\t", "f":null, "g":false } `,
		`{"a":"1234567\"`, `{"a":"1234567\""}`, `{"a":"123456789\"é€\"\"12345678\\","b":"12345678"}`, "{\"a\":\"1\t234567890\"}",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		got := map[string]string{}
		err := new(scanner).eachField(data, func(f field) bool {
			got[string(f.name)] = string(f.raw) + string(f.text)
			return true
		})
		var want map[string]json.RawMessage
		if isObject := json.Unmarshal(data, &want) == nil && want != nil; isObject != (err == nil) {
			t.Fatalf("%q: got %v", data, err)
		}
		for name, raw := range want {
			var text string
			_ = json.Unmarshal(raw, &text) // The text stays empty if the value is not a string.
			if utf8.Valid(data) && string(raw) != "null" && got[name] != string(raw)+text {
				t.Errorf("%q: the field %q is %q", data, name, got[name])
			}
		}
	})
}
