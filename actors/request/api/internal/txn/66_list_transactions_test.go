package txn

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// TestAPatternOfIDsStandsForItself: what is put around it to match whole ids neither completes a broken pattern nor
// breaks a good one.
func TestAPatternOfIDsStandsForItself(t *testing.T) {
	for pattern, ids := range map[string]map[string]bool{
		"":           nil, // no pattern
		"a|b":        {"a": true, "b": true, "ab": false, "xa": false},
		`\Qa+b`:      {"a+b": true, "aab": false, "a+bc": false},
		"(?i)pay.*":  {"Payments": true, "repay": false},
		"a)|(?:b":    nil,
		"a(":         nil,
		`(?=a)`:      nil,
		"(a|b){2,3}": {"ab": true, "a": false},
	} {
		r := &kmsg.ListTransactionsRequest{Version: 2, TransactionalIDPattern: &pattern}
		answer := TryListTransactions(nil, request.Client{}, &protocol.Request{Body: r})
		if refused := answer != nil; refused != (ids == nil && pattern != "") {
			t.Errorf("%q is refused: %v", pattern, refused)
		}
		compiled, _ := idPattern(r)
		for id, want := range ids {
			if compiled.MatchString(id) != want {
				t.Errorf("%q fits %q: %v, want %v", pattern, id, !want, want)
			}
		}
	}
}
