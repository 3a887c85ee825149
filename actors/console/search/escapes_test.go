package search

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestATextIsFoundHoweverJSONSpellsIt(t *testing.T) {
	for _, test := range []struct {
		text, value string
		want        bool
	}{
		{`Zoë`, `{"name":"Zo\u00eb"}`, true},
		{`"name":"Zoë"`, "\ufeff" + `{"name":"Zo\u00EB"}`, true},
		{`/(?i)^."ZOË/`, `["Zo\u00eb"]`, true},
		{`Zo\u00eb`, `"Zo\u00eb"`, true},
		{`a😀`, `"a\ud83d\ude00"`, true},
		{`ë`, `"\ud83d\u00eb"`, true},
		{`a/b?c&d`, `"a\/b?c\u0026d"`, true},
		{`\"ë\"`, `"\u0022\u00eb\u0022"`, true},
		{`"a":1`, `"\u0022a\u0022:1"`, false},
		{`Zoë`, `"Zo\\u00eb"`, false},
		{`Zoë`, `C:\Zo\u00eb`, false},
		{`ë`, `"\u00e \u\`, false},
	} {
		matches, err := Filter{Value: &test.text}.Compile()
		if err != nil || matches(&kgo.Record{Value: []byte(test.value)}) != test.want {
			t.Errorf("%s in %s: want %t, got the opposite or %v", test.text, test.value, test.want, err)
		}
	}
}
