package upgrade

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestRecordingsHoldTheirStates keeps the other tests from passing on recordings that lack what they are for. It
// starts no node. finishDrain, resumeSchemas and resumeEvents check the states that only a node can show.
func TestRecordingsHoldTheirStates(t *testing.T) {
	expectFiles(t, 1, "testdata", fmt.Sprintf("%s-%d-*%s", latestRelease(t), joinedNode, archiveSuffix))
	for _, kind := range []string{storageKind, mirrorsKind, recoveredKind, forksKind} {
		expectFiles(t, 2, "testdata", kind, latestRelease(t)+"-*"+archiveSuffix)
	}
	eachRecording(t, describedSuffix, func(t *testing.T, r recording) {
		if !r.extended() {
			return
		}
		for _, dir := range expectFiles(t, 1, r.dir, "data[123]") {
			must(t, checkSorted(dir, sortedRecord))
			must(t, checkOnlyShared(dir, sharedTail, sharedRecord))
		}
		// The second backup has added a chunk to that of the first.
		for topic, chunks := range map[string]int{halfSorted: 2, compacted: 1, schemasTopic: 1, eventsTopic: 3} {
			expectFiles(t, chunks, bucketIn(r.dir), "*", "records", topic+"-*", "0", "*.log")
		}
		for _, backup := range expectFiles(t, 2, bucketIn(r.dir), "*", "backups", "1-????????") {
			content, err := os.ReadFile(backup)
			must(t, err)
			if version := binary.BigEndian.Uint32(content[len("CHRKBACK"):]); r.release != withoutCut && version < 4 {
				t.Errorf("%s has version %d, which has no cut", backup, version)
			}
		}
		for _, want := range []string{
			"role auditors has User:reader\n", `"copied" "zipped"]`, "type \"PROTOBUF\"", "type \"JSON\"", "deleted true",
			"references [{Item item 1}]", "compatibility FULL", "member consumer-member",
		} {
			if !strings.Contains(r.want, want) {
				t.Errorf("the description lacks %q", want)
			}
		}
	})
}

// withoutCut is the last release whose backups hold no commits.
const withoutCut = "0.3.0"

// expectFiles returns the files that match a pattern, and fails the test if they are too few.
func expectFiles(t *testing.T, least int, pattern ...string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(pattern...))
	if err != nil || len(files) < least {
		t.Errorf("%s: got %q, %v, want at least %d files", filepath.Join(pattern...), files, err, least)
	}
	return files
}
