package pages

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/internal/schema/serde"
)

// recordDecoder formats the keys and values of one topic for one page, as JSON where they name a schema.
type recordDecoder struct {
	decoder     search.Decoder
	subjects    serde.Subjects
	hasRegistry bool
}

func (v *pageRequest) recordDecoder(topic string) recordDecoder {
	subjects := console.SubjectsOf(v.host.Env.Image(), topic)
	decoder := v.host.Registry.Decoder(v.who, subjects, time.Now())
	return recordDecoder{decoder, subjects, v.hasRegistry()}
}

// inLine formats a key and a value for a list. Without a registry, lists do not remark on binary data.
func (d recordDecoder) inLine(hit *search.Hit) (key, value bytesShown) {
	if !d.hasRegistry {
		return inLine(hit.Key), inLine(hit.Value)
	}
	return d.formatHit(hit, previewBytes, inLine)
}

func (d recordDecoder) inFull(hit *search.Hit) (key, value bytesShown) {
	return d.formatHit(hit, wholeBytes, inFull)
}

type layoutFunc func(search.Bytes) bytesShown

func (d recordDecoder) formatHit(hit *search.Hit, cut int, layout layoutFunc) (key, value bytesShown) {
	record := &kgo.Record{Key: hit.Key.Data, Value: hit.Value.Data}
	for _, header := range hit.Headers {
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: header.Key, Value: header.Value.Data})
	}
	return d.format(hit.Key, serde.KeyOf(record), cut, layout),
		d.format(hit.Value, serde.ValueOf(record), cut, layout)
}

// format applies layout to the first cut bytes of the JSON for b, or to b itself if it cannot be decoded.
func (d recordDecoder) format(b search.Bytes, field serde.Field, cut int, layout layoutFunc) bytesShown {
	frame, err := field.Frame()
	shown, decoded := layout(b), b.Decoded
	if decoded == nil && b.Whole() {
		decoded = d.decoder.Decode(field, cut)
	} else if decoded == nil && err == nil && !serde.MayBeNumber(frame) {
		decoded = &search.Decoded{Problem: "this page has only the first " + bytesText(len(b.Data))}
	}
	if decoded == nil {
		return shown
	}
	if decoded.Problem == "" {
		raw := shown
		shown = layout(search.Bytes{Data: decoded.JSON, Size: decoded.Size})
		shown.Kind, shown.Size, shown.Raw, shown.Warning = "decoded", b.Size, &raw, decoded.Warning
	}
	if shown.Problem = decoded.Problem; err == nil {
		shown.Schema = &schemaLink{frame.Identifier.String(), d.subjects.For(field)}
	}
	return shown
}

// undecodedParameter is the URL parameter in which the steps of a search remember that it is incomplete. Its
// value is PARTITION.OFFSET of a record that was not decoded, or wholeNode.
const (
	undecodedParameter = "undecoded"
	wholeNode          = "node"
)

// trackUndecoded returns the URL parameters for the next step of a search, and sets r.Incomplete if this step
// or an earlier one may have missed a match.
func (r *recordsShown) trackUndecoded(v *pageRequest, found search.Found) url.Values {
	next := queryWithout(v.query)
	switch record := found.Undecoded; {
	case r.Asked.Key == "" && r.Asked.Value == "":
		return next
	case !found.Decodes && v.hasRegistry():
		next.Set(undecodedParameter, wholeNode)
	case record != nil:
		v.note("A record was searched only as bytes: " + record.Problem)
		next.Set(undecodedParameter, fmt.Sprintf("%d.%d", record.Partition, record.Offset))
	}
	var at recordID
	if _, err := fmt.Sscanf(next.Get(undecodedParameter), "%d.%d", &at.partition, &at.offset); err == nil {
		r.Incomplete = fmt.Sprintf("some records could not be decoded, such as offset %d of partition %d",
			at.offset, at.partition)
	} else if next.Has(undecodedParameter) {
		r.Incomplete = "a node has not decoded its records, because it does not use the same schema registry"
	}
	return next
}

// encodeField returns the bytes for the text of the form's "key" or "value", which is nil for null. If the
// form names a subject for the field, the text is JSON and is encoded with that subject's schema.
func (v *pageRequest) encodeField(field string, text []byte) ([]byte, error) {
	option := func(name string) string { return strings.TrimSpace(v.form.Get(field + "-" + name)) }
	subject := option("subject")
	if subject == "" && option("version")+option("message") != "" {
		return nil, misuse("A version or a message for the %s needs a subject.", field)
	}
	if subject == "" || text == nil {
		return text, nil
	}
	version, err := versionField("Version of the "+field, option("version"))
	if err != nil {
		return nil, err
	}
	client, err := v.registry()
	if err != nil {
		return nil, err
	}
	schemaContext := console.SchemaValidation(v.host.Env.Image().Topic(v.recordsTopic())).Context
	subject = serde.Qualify(schemaContext, subject)
	encoder, err := serde.New(client).Encoder(v.ctx, subject, version, option("message"))
	if err != nil {
		_, unreachable := errors.AsType[*url.Error](err)
		if status := registryStatus(err); !unreachable && (status == 0 || status == http.StatusNotFound) {
			err = misuse("%v", err)
		}
		return nil, err
	}
	encoded, err := encoder.Encode(text)
	if err != nil {
		return nil, misuse("The %s does not fit version %d of %s: %v", field, encoder.Version, subject, err)
	}
	return encoded, nil
}

// versionField parses the version of a subject. An empty text means serde.Latest.
func versionField(label, text string) (int, error) {
	if text = strings.TrimSpace(text); text == "" || strings.EqualFold(text, "latest") {
		return serde.Latest, nil
	}
	version, err := numberField(label, text, 1, math.MaxInt32)
	return int(version), err
}
