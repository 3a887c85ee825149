package report

import "testing"

func quorumWith(others ...rating) *quorum {
	q := &quorum{size: len(others) + 1, votes: true}
	for at, s := range others {
		q.others = append(q.others, voter{int32(at + 2), s})
	}
	return q
}

func TestEachCallerHasItsThresholdOfTheMargin(t *testing.T) {
	full := quorumWith(impaired, working)
	full.full = true
	for name, test := range map[string]struct {
		*quorum
		needed, waits, yields bool // It yields to node 2.
	}{
		"alone":                    {quorumWith(), true, false, false},
		"two":                      {quorumWith(working), true, false, true},
		"one of two is down":       {quorumWith(down), true, true, true},
		"three":                    {quorumWith(working, working), false, false, true},
		"one is doubtful":          {quorumWith(working, doubtful), true, false, true},
		"one is impaired":          {quorumWith(working, impaired), true, true, true},
		"this one is impaired too": {full, true, false, true},
		"most are impaired":        {quorumWith(impaired, impaired), true, false, true},
		"one is behind":            {quorumWith(working, behind), true, true, true},
		"behind and down":          {quorumWith(behind, down), true, true, true},
		"most are down":            {quorumWith(down, down), true, false, false},
		"five":                     {quorumWith(working, working, working, working), false, false, false},
		"one of five is impaired":  {quorumWith(working, working, working, impaired), false, false, true},
		"one of five is down":      {quorumWith(working, working, working, down), false, true, true},
		"a sole replica elsewhere": {&quorum{size: 1, others: []voter{{2, down}}}, false, false, false},
	} {
		needed, obstacle, rival := test.isNeeded(false, nil), test.obstacle(), test.rival(rivals{2: "is silent"})
		if needed != test.needed || (obstacle != nil) != test.waits || (rival != nil) != test.yields {
			t.Errorf("%s: needed %v, obstacle %v, rival %v", name, needed, obstacle, rival)
		}
	}
	if quorumWith().isNeeded(true, nil) {
		t.Error("the only replica keeps its stalled node from restarting")
	}
}
