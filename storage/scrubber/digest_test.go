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
