package transactions

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/admintag"
)

func TestOnlyACompleteListProvesThatATransactionHangs(t *testing.T) {
	node := func(hidden bool, partitions ...int32) kgo.ResponseShard {
		response := kmsg.NewPtrListTransactionsResponse()
		admintag.Coverage{Hidden: hidden, Total: 2, Partitions: partitions}.AddTo(&response.UnknownTags)
		return kgo.ResponseShard{Resp: response}
	}
	loading := kgo.ResponseShard{Resp: &kmsg.ListTransactionsResponse{ErrorCode: kerr.CoordinatorLoadInProgress.Code}}
	kafka := kgo.ResponseShard{Resp: kmsg.NewPtrListTransactionsResponse()}
	for _, test := range []struct {
		name     string
		shards   []kgo.ResponseShard
		state    string
		forcible bool
	}{
		{"complete", []kgo.ResponseShard{node(false, 0), node(false, 1)}, Hanging, false},
		{"hidden by an ACL", []kgo.ResponseShard{node(true, 0), node(false, 1)}, Unknown, false},
		{"no coordinator", []kgo.ResponseShard{node(false, 0), node(false)}, Unknown, false},
		{"two coordinators", []kgo.ResponseShard{node(false, 0, 1), node(false, 1)}, Unknown, false},
		{"loading", []kgo.ResponseShard{node(false, 0, 1), loading}, Unknown, false},
		{"no answer", []kgo.ResponseShard{kafka, {Err: errNoAnswer}}, Unknown, false},
		{"no coverage", []kgo.ResponseShard{node(false, 0), kafka}, Unknown, true},
	} {
		got := orphanOf(&openTransaction{}, nil, mergeListings(test.shards))
		if got.State != test.state || got.forcible != test.forcible {
			t.Errorf("%s: got %+v, want %s, forcible: %t", test.name, got, test.state, test.forcible)
		}
	}
}

func TestSuggestedCommandsHaveNoTextThatAShellInterprets(t *testing.T) {
	for id, want := range map[string]string{
		"job-7.a_b": "job-7.a_b", "a;b": "--producer 4", "a b": "--producer 4", "--yes": "--producer 4",
		"$(a)": "--producer 4", "a\nb": "--producer 4", "": "--producer 4",
	} {
		if got := (Transaction{ID: id, ProducerID: 4}).arguments(); got != want {
			t.Errorf("%q: got %q, want %q", id, got, want)
		}
	}
}

func TestAMarkerIsUnguardedIfSomeNodeReportsNoCoverage(t *testing.T) {
	for _, covered := range []bool{true, false} {
		got := orphanOf(&openTransaction{}, &Transaction{ID: "job-7"}, &listing{covered: covered})
		if got.State != Hanging || got.unguarded == covered {
			t.Errorf("covered: %t; got %+v", covered, got)
		}
	}
}
