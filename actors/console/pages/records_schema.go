package pages

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/schema"
	"github.com/chronik-go/chronik/schema/serde"
)

// recordDecoder formats the keys and values of one topic for one page, as JSON where they name a schema.
type recordDecoder struct {
	decoder       search.Decoder
	schemaContext string
	hasRegistry   bool
}

func (v *pageRequest) recordDecoder(topic string) recordDecoder {
	schemaContext := console.SchemaValidation(v.host.Env.Image().Topic(topic)).Context
	decoder := console.RegistryOf(v.host).Decoder(v.who, schemaContext, time.Now())
	return recordDecoder{decoder, schemaContext, v.hasRegistry()}
}

// inLine formats a key or a value for a list. Without a registry, lists do not remark on binary data.
func (d recordDecoder) inLine(b search.Bytes) bytesShown {
	if !d.hasRegistry {
		return inLine(b)
	}
	return d.format(b, previewBytes, inLine)
}

func (d recordDecoder) inFull(b search.Bytes) bytesShown { return d.format(b, wholeBytes, inFull) }

// format applies layout to the first cut bytes of the JSON for b, or to b itself if it cannot be decoded.
func (d recordDecoder) format(b search.Bytes, cut int, layout func(search.Bytes) bytesShown) bytesShown {
	id, _, _ := schema.SplitHeader(b.Data)
	shown, decoded := layout(b), b.Decoded
	if b.Whole() {
		decoded = d.decoder.Decode(b.Data, cut)
	} else if decoded == nil && id > 0 {
		decoded = &search.Decoded{Problem: "this page has only the first " + bytesText(len(b.Data))}
	}
	if decoded == nil {
		return shown
	}
	if decoded.Problem == "" {
		raw := shown
		shown = layout(search.Bytes{Data: decoded.JSON, Size: decoded.Size})
		shown.Kind, shown.Size, shown.Raw = "decoded", b.Size, &raw
	}
	shown.Problem, shown.Schema = decoded.Problem, &schemaLink{int(id), d.schemaContext}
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
		r.Incomplete = "a node has not decoded its records, because it runs an older version or does not use " +
			"the same schema registry"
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
	encoded, err := encoder.Encode([]byte(strings.TrimPrefix(string(text), "\ufeff")))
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
