package image

import (
	"fmt"
	"testing"
)

func TestASuspensionLastsUntilItsAcknowledgement(t *testing.T) {
	i := New()
	apply := func(name, value string) { i, _ = i.Apply(LossCommand(name, value)) }
	expect := func(want string, unstored ...string) {
		t.Helper()
		s := SuspensionOf(i, unstored...)
		if got := fmt.Sprint(s.Keeps("a"), s.Keeps("b"), s.Keeps("c"), s.Bucket); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	apply(LossReport, "c-0 lost all records")
	expect("false false false false")
	expect("true true true false", Report("changes are lost", RetentionClause))
	apply(LossReport, RetentionReports([]string{"a", "b"}, "c")[0])
	expect("true true false false")
	apply(LossReport, Report(BucketClause, "the files are copies"))
	expect("true true false true")
	apply(LossAcknowledge, fmt.Sprint(i.Version()-1))
	expect("false false false true")
	for n := range maxLosses { // These push the last report out.
		apply(LossReport, fmt.Sprint("loss ", n))
	}
	expect("true true true true")
	apply(LossAcknowledge, fmt.Sprint(i.Version()))
	expect("false false false false")
}
