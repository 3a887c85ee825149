//test:race

package exporter

import (
	"testing"

	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	const topic = "0123456789abcdef"
	position := Position{Topic: [16]byte([]byte(topic)), ShareGroup: "g", Partition: 3, Offset: 300}
	asked := Locate{SkipTimes: true, Positions: []Position{position}}
	backlogs := []Backlog{{End: 9, Since: 48, Lag: 4, ShareStart: 2}}
	linktest.Golden(t, queryMethod, 6, asked, "\x02\x01\x01"+topic+"\x01g\x01\x03\xac\x02",
		encodeBacklogs(backlogs), "\x02\x0a\x32\x05\x03")
}
