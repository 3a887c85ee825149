package scrubber

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/storage/digest"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/scrubio"
)

func TestADigestAddsNoReadOfAKeptFileToAPass(t *testing.T) {
	n := newNode(t, Settings{})
	read := func() int64 {
		n.wantFull(n.scrub())
		return n.published.Load().progress.Read
	}
	without := read()
	n.shared.MakeDigests()
	if with := read(); with != without {
		t.Errorf("a pass reads %d bytes with a digest, and %d without", with, without)
	}
	ofPass, _ := n.shared.Digest(group)
	if ofPass == nil || slices.ContainsFunc(*ofPass, func(r digest.Range) bool { return r.LacksContent || r.IsUnknown }) {
		t.Fatalf("got the digest %+v, want all checksums in it", ofPass)
	}

	disk := &scrubio.Disk{FS: n.fs} // The scrub of one log, as after a difference, reads the headers instead.
	for scrub := (&partitionlog.LogScrub{Group: group}); !n.shared.ScrubLog(scrub, disk, maxStepBytes); {
	}
	if alone, _ := n.shared.Digest(group); alone == ofPass || !slices.Equal(*alone, *ofPass) {
		t.Errorf("got %+v from the headers, and %+v from the pass", alone, ofPass)
	}
	t.Logf("the log alone opens %d files", disk.Opens)
}

// After a restart, a log that differs from other replicas is read whole, and then the interrupted pass goes on.
func TestAResumedScrubMakesNoDigestOfAPartOfTheLog(t *testing.T) {
	n := newNode(t, Settings{})
	n.shared.MakeDigests()
	scrubFrom := func(cursor partitionlog.ScrubCursor) (*digest.Digest, []partitionlog.ScrubCursor) {
		var cursors []partitionlog.ScrubCursor
		scrub := &partitionlog.LogScrub{Group: group, ScrubCursor: cursor}
		for !n.shared.ScrubLog(scrub, &scrubio.Disk{FS: n.fs}, blockBytes) {
			if scrub.ScrubCursor != (partitionlog.ScrubCursor{}) {
				cursors = append(cursors, scrub.ScrubCursor)
			}
		}
		made, _ := n.shared.Digest(group)
		return made, cursors
	}
	whole, cursors := scrubFrom(partitionlog.ScrubCursor{})
	if whole == nil || len(cursors) < 3 {
		t.Fatalf("got the digest %+v in %d steps, want one of several steps", whole, len(cursors))
	}
	for _, cursor := range cursors {
		if got, _ := scrubFrom(cursor); got != whole {
			t.Fatalf("a scrub from %+v leaves the digest %+v, want %+v", cursor, got, whole)
		}
	}

	n.restart()
	n.shared.MakeDigests()
	if rest, _ := scrubFrom(cursors[len(cursors)/2]); rest != nil {
		t.Errorf("without an earlier digest, a resumed scrub leaves %+v, want none", rest)
	}
}
