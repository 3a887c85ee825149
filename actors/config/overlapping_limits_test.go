package config

import (
	"strings"
	"testing"
)

func TestTheSmallerOfTwoLimitsIsNamed(t *testing.T) {
	alone := "advertise.kafka = 'localhost'\n"
	for text, want := range map[string]string{
		"": "",
		"log.max_message_bytes = '200MiB'\nlimits.request_bytes = '250MiB'": "log.max_message_bytes is 200MiB and " +
			"the largest batch between nodes is 120MiB: larger ones are refused with MESSAGE_TOO_LARGE",
		"log.segment_bytes = '1MiB'": "log.max_message_bytes is 1048588 and log.segment_bytes is 1MiB: " +
			"batches larger than a segment are refused with RECORD_LIST_TOO_LARGE",
		"log.max_message_bytes = '2KiB'": "groups.offset_metadata_bytes is 4KiB and the room in log.max_message_bytes is 1KiB: " +
			"offsets with a longer text cannot be stored",
	} {
		if _, notes := load(t, alone+text, nil, nil); strings.Join(notes, "\n") != want {
			t.Errorf("%q:\n got %q\nwant %q", text, notes, want)
		}
	}
}
