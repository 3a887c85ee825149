package wire

import (
	"math"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/storage/wal"
)

func TestCommitsOfAllGroupsShareAList(t *testing.T) {
	outbox := NewOutbox(1 << 20)
	for round, count := range []int{1000, 1, 10000} {
		var want, got []Commit
		for i := range uint64(count) {
			want = append(want, Commit{Group: wal.GroupID(i), Term: 2, Index: math.MaxUint64 - i, Old: i})
			if !outbox.Add(Item{Kind: Ping}) || !outbox.AddCommit(want[i]) {
				t.Fatal("the outbox is full")
			}
		}
		lists := slices.DeleteFunc(outbox.Take(), func(i Item) bool { return i.Kind == Ping })
		for _, list := range lists {
			if got = slices.AppendSeq(got, Commits(list.Body)); len(list.Body) > Large {
				t.Errorf("got a list of %d bytes, which would delay pings", len(list.Body))
			}
		}
		if !slices.Equal(got, want) || len(lists) != []int{1, 1, 3}[round] || outbox.Bytes() != 0 {
			t.Errorf("got %d of %d commits in %d lists, and %d bytes left", len(got), count, len(lists), outbox.Bytes())
		}
	}
	if outbox.Close(); outbox.AddCommit(Commit{}) {
		t.Error("a closed outbox takes a commit")
	}
}

func TestIncompleteCommitIsIgnored(t *testing.T) {
	body := []byte{1, 2, 3, 4, 5, 6, 7, 0x88}
	for n := 4; n <= len(body); n++ {
		if got := slices.Collect(Commits(body[:n])); !slices.Equal(got, []Commit{{1, 2, 3, 4}}) {
			t.Errorf("%d bytes: got %v, want the first commit alone", n, got)
		}
	}
}
