package report

import (
	"errors"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/partition/cleaner"
	"github.com/chronik-go/chronik/storage/pace"
)

func TestEachCauseOfABacklogHasItsOwnAdvice(t *testing.T) {
	seen := map[string]bool{}
	for cause := cleaner.Busy; cause <= cleaner.Stuck; cause++ {
		text, advice := explainCompaction(cleaner.Backlog{Cause: cause, Log: "prices-3", Err: errors.New("no luck")})
		namesLog := cause == cleaner.Blocked || cause == cleaner.Failing
		if seen[text] || seen[advice] || strings.Contains(text, "prices-3") != namesLog {
			t.Errorf("cause %d: got %q and %q", cause, text, advice)
		}
		seen[text], seen[advice] = true, true
	}
}

func TestTheRateOfSortingIsBlamedOnlyIfItIsReached(t *testing.T) {
	for status, blamed := range map[pace.Status]bool{
		{Fixed: true, Rate: 100, Done: 98}: true, {Fixed: true, Rate: 100, Done: 10}: false,
		{Fixed: true, Rate: -1, Done: 10}: false, {Rate: 100, Done: 100}: false,
	} {
		if cause, _ := explainSorting(status); strings.Contains(cause, "storage.sort_rate") != blamed {
			t.Errorf("%+v: got %q", status, cause)
		}
	}
}
