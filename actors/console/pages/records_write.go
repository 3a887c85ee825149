package pages

import (
	"encoding/json"
	"math"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/adminclient/records"
	"github.com/chronik-go/chronik/internal/show"
)

// recordWritten is a record for write --json. What is nil there is null.
type recordWritten struct {
	Partition *int32          `json:"partition,omitempty"`
	Key       []byte          `json:"key_base64,omitzero"`
	Value     []byte          `json:"value_base64,omitzero"`
	Tombstone json.RawMessage `json:"value,omitempty"` // It is null in place of Value.
	Headers   []headerWritten `json:"headers"`
}

type headerWritten struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// writeRecord writes what the form has. A blank key is none and a blank value an empty one, unless the boxes
// beside them say otherwise.
func writeRecord(v *pageRequest) (flash, to string, err error) {
	record := recordWritten{Headers: []headerWritten{}}
	if key := typed(v.form.Get("key")); key != "" || v.form.Has("empty") {
		record.Key = []byte(key)
	}
	value := typed(v.form.Get("value"))
	switch {
	case !v.form.Has("null"):
		record.Value = []byte(value)
	case value != "":
		return "", "", misuse("The value has text and should be null: clear one of them.")
	default:
		record.Tombstone = json.RawMessage("null")
	}
	for text := range strings.Lines(typed(v.form.Get("headers"))) {
		if text = strings.TrimSuffix(text, "\n"); strings.TrimSpace(text) == "" {
			continue
		}
		name, value, found := strings.Cut(text, "=")
		if !found || name == "" {
			return "", "", misuse("%q is no header: write one a line, such as source=shop", text)
		}
		record.Headers = append(record.Headers, headerWritten{name, value})
	}
	partition, err := numberField("Partition", v.form.Get("partition"), 0, math.MaxInt32)
	if err != nil {
		return "", "", err
	}
	if partition >= 0 {
		record.Partition = new(int32(partition))
	}
	if record.Key, err = v.encodeField("key", record.Key); err != nil {
		return "", "", err
	}
	if record.Value, err = v.encodeField("value", record.Value); err != nil {
		return "", "", err
	}
	line, err := json.Marshal(record)
	if err != nil {
		return "", "", err
	}
	return v.write(string(line))
}

// writeLines writes records that were copied as JSON.
func writeLines(v *pageRequest) (flash, to string, err error) {
	text := typed(v.form.Get("lines"))
	if strings.TrimSpace(text) == "" {
		return "", "", misuse("There is nothing to write: paste records as JSON, one a line.")
	}
	return v.write(text)
}

// typed returns a text as somebody typed it: browsers end lines as HTTP does.
func typed(text string) string { return strings.ReplaceAll(text, "\r\n", "\n") }

// write has the command write take lines of JSON.
func (v *pageRequest) write(lines string) (flash, to string, err error) {
	topic, err := v.topicDetail(v.recordsTopic()) // the command would make one that is missing
	if err != nil {
		return "", "", err
	}
	command := &records.Write{
		Topic: topic.Topic, Input: strings.NewReader(lines), JSON: true, Compression: "none",
		AllowExpired: true, // The page warns of them.
	}
	answer, err := resultOf(v, command.Result)
	if err != nil {
		return "", "", err
	}
	flash = show.Counted(answer.Records, "record was", "records were") + " written."
	if answer.Records == 1 && len(answer.Partitions) == 1 {
		one := answer.Partitions[0]
		flash = "Written to partition " + strconv.Itoa(int(one.Partition)) + " at offset " +
			strconv.FormatInt(one.Last, 10) + "."
	}
	if answer.Expired > 0 {
		flash += " Warning: " + show.Counted(answer.Expired, "record is", "records are") +
			" older than the topic's retention.ms, and may be deleted at once."
	}
	return flash, "", nil
}
