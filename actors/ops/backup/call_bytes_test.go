package backup

import (
	"testing"

	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	linktest.Golden(t, healthMethod, 10, link.None{}, "",
		nodeHealth{Newest: "b"}, `{"Newest":"b","Problems":null,"Damaged":null}`)
	const log = `{"Error":"","Group":0,"Epoch":0,"Start":0,"Stable":0,"Untiered":0,"Bytes":0,"Uploads":null,` +
		`"Compacted":0,"Mapped":0,"Purged":0}`
	linktest.Golden(t, jobs.ChunksMethod, 10, chunks.Request{}, "{}", chunks.Response{BucketError: "e"},
		`{"Logs":null,"Saved":{"Diverged":false,"Chunk":{"base":0,"end":0,"owner":0,"sequence":0,"sum":"",`+
			`"bytes":0,"max_timestamp":0,"last":{"offset":0,"crc":0}},"Uploaded":false,"Mapped":0,`+
			`"Before":`+log+`,"After":`+log+`},"Unusable":"","BucketError":"e"}`)
}
