package wire

import (
	"iter"

	"github.com/chronik-go/chronik/internal/bytereader"
	"github.com/chronik-go/chronik/storage/wal"
)

// CommitService is the service of a Notice whose body is a list of commit indexes. Each element is four
// uvarints, in the order of the fields of Commit. Another format needs another service.
const CommitService = 21

// Commit is an element of a commit list. The fields after Group are those of group.Commit.
type Commit struct {
	Group            wal.GroupID
	Term, Index, Old uint64
}

// maxCommitBytes is the largest encoded size of a Commit.
const maxCommitBytes = 4 * 10

// AddCommit adds a commit index to the list that waits in the outbox, or begins a list. It reports false if
// the outbox is full or closed.
func (o *Outbox) AddCommit(c Commit) bool {
	o.mu.Lock()
	if !o.fits(maxCommitBytes) {
		o.mu.Unlock()
		return false
	}
	begins := o.commits >= len(o.items) || !o.items[o.commits].takesCommit()
	if begins {
		o.commits = len(o.items)
		o.items = append(o.items, Item{Kind: Notice, Service: CommitService})
		o.count(int64(o.items[o.commits].size()))
	}
	list := &o.items[o.commits]
	before := len(list.Body)
	for _, field := range [...]uint64{uint64(c.Group), c.Term, c.Index, c.Old} {
		list.Body = appendUvarint(list.Body, field)
	}
	o.count(int64(len(list.Body) - before))
	o.mu.Unlock()
	if begins {
		o.signal()
	}
	return true
}

// takesCommit reports whether the item is a commit list with room for another element.
func (i *Item) takesCommit() bool {
	return i.Kind == Notice && i.Service == CommitService && len(i.Body)+maxCommitBytes <= Large
}

// Commits returns the elements of a commit list, up to the first one that is incomplete.
func Commits(body []byte) iter.Seq[Commit] {
	return func(yield func(Commit) bool) {
		for r := bytereader.New(body); r.Len() > 0; {
			c := Commit{Group: wal.GroupID(r.Uvarint()), Term: r.Uvarint(), Index: r.Uvarint(), Old: r.Uvarint()}
			if r.Failed() || !yield(c) {
				return
			}
		}
	}
}
