package pages

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/internal/adminclient/records"
)

func addRecordPage() {
	add(page{
		name: "record", path: "/records/{topic}/{partition}/{offset}", section: "/topics", show: showRecord,
	})
	add(page{name: "lines", path: "/records/lines", send: sendLines})
}

// recordShown is one record with all it has.
type recordShown struct {
	recordRow
	Lines string // address of it as JSON
}

// wholeBytes is what comes of a key or a value that is wanted whole.
const wholeBytes = 8 << 20

func showRecord(v *pageRequest) (any, error) {
	name := v.value("topic")
	partition, err1 := strconv.ParseInt(v.value("partition"), 10, 32)
	offset, err2 := strconv.ParseInt(v.value("offset"), 10, 64)
	if err1 != nil || err2 != nil || partition < 0 || offset < 0 {
		return nil, notFound("There is no page %s.", v.path)
	}
	hits, err := v.whole(name, []recordID{{int32(partition), offset}})
	if err != nil {
		return nil, err
	}
	if len(hits) == 0 {
		return nil, v.whyNoRecord(name, partition, offset)
	}
	v.topicTabs(name, recordsTab)
	v.title = name + ", partition " + v.value("partition") + ", offset " + v.value("offset")
	hit, decoder := &hits[0], v.recordDecoder(name)
	shown := &recordShown{recordRow: recordRow{
		Topic: name, Partition: hit.Partition, Offset: hit.Offset, Time: time.UnixMilli(hit.Time),
		MoreHeaders: hit.Short,
	}}
	shown.Key, shown.Value = decoder.inFull(hit)
	for _, one := range hit.Headers {
		shown.Headers = append(shown.Headers, headerShown{one.Key, inFull(one.Value)})
	}
	shown.Lines = v.linesOf(name, []recordRow{shown.recordRow})
	return shown, nil
}

// recordID is where one record is.
type recordID struct {
	partition int32
	offset    int64
}

// whole reads single records with all they have. Those that are gone are missing.
func (v *pageRequest) whole(name string, places []recordID) ([]search.Hit, error) {
	topic, err := v.topicDetail(name)
	if err != nil {
		return nil, err
	}
	query := search.Query{Topic: name, Most: len(places), Cut: wholeBytes}
	for _, one := range places {
		query.Parts = append(query.Parts, search.Part{
			Partition: one.partition, From: one.offset, Until: one.offset + 1,
		})
	}
	var hits []search.Hit
	for size := 0; len(query.Parts) > 0; {
		left := len(query.Parts)
		found, more, err := v.find(query, topic)
		if err != nil {
			return nil, err
		}
		query.Parts = slices.DeleteFunc(found.Parts, func(part search.Part) bool { return part.From >= part.Until })
		switch {
		case len(query.Parts) < left:
		case len(v.notes) > 0: // a node has not answered, or a partition cannot be read
			return nil, errors.New(v.notes[len(v.notes)-1])
		case found.Wait > 0:
			return nil, errors.New("a quota holds these records back; try again later")
		default:
			return hits, nil // there is nothing yet
		}
		for i := range more {
			size += len(more[i].Key.Data) + len(more[i].Value.Data)
		}
		if hits = append(hits, more...); size > maxLines {
			return nil, misuse("These records have more than a page takes at once: "+
				"chronik-server read --json %s writes all of them.", name)
		}
	}
	return hits, nil
}

// Bounds of records as JSON.
const (
	maxLines     = 32 << 20
	maxRecordIDs = 500
)

// linesOf returns the address of records as JSON: at=0.17,0.18 names them by partition and offset.
func (v *pageRequest) linesOf(topic string, rows []recordRow) string {
	places := make([]string, len(rows))
	for i := range rows {
		places[i] = strconv.Itoa(int(rows[i].Partition)) + "." + strconv.FormatInt(rows[i].Offset, 10)
	}
	address := "/records/lines?topic=" + url.QueryEscape(topic) + "&at=" + strings.Join(places, ",")
	if v.readsUncommitted() {
		address += "&" + uncommittedParameter + "=1"
	}
	return address
}

// sendLines sends records as lines of JSON, which chronik-server write --json takes.
func sendLines(v *pageRequest, w http.ResponseWriter) error {
	name := v.query.Get("topic")
	var places []recordID
	for text := range strings.SplitSeq(v.query.Get("at"), ",") {
		partition, offset, _ := strings.Cut(text, ".")
		number, err1 := strconv.ParseInt(partition, 10, 32)
		at, err2 := strconv.ParseInt(offset, 10, 64)
		if err1 != nil || err2 != nil || at < 0 || len(places) == maxRecordIDs {
			return misuse("The address names no records, or more than %d.", maxRecordIDs)
		}
		places = append(places, recordID{int32(number), at})
	}
	hits, err := v.whole(name, places)
	if err != nil {
		return err
	}
	var lines []byte
	for i := range hits {
		record, err := recordOf(name, &hits[i])
		if err != nil {
			return err
		}
		lines = records.AppendLine(lines, record)
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Content-Disposition", `attachment; filename="`+name+`.json"`) // a topic has no quotes

	_, _ = w.Write(lines) // fails only when the browser has gone
	return nil
}

func recordOf(topic string, hit *search.Hit) (*kgo.Record, error) {
	record := &kgo.Record{
		Topic: topic, Partition: hit.Partition, Offset: hit.Offset, Timestamp: time.UnixMilli(hit.Time),
		Key: hit.Key.Data, Value: hit.Value.Data,
	}
	complete := hit.Key.Whole() && hit.Value.Whole() && !hit.Short
	for _, one := range hit.Headers {
		complete = complete && one.Value.Whole()
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: one.Key, Value: one.Value.Data})
	}
	if !complete {
		return nil, misuse("The record at offset %d of partition %d is larger than a page takes: "+
			"chronik-server read --json %s writes it.", hit.Offset, hit.Partition, topic)
	}
	return record, nil
}
