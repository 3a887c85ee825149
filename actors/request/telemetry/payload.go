package telemetry

import (
	"errors"
	"fmt"

	otlp "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/chronik-go/chronik/protocol/batch"
)

// Bounds of one report.
const (
	MaxPushBytes  = 1 << 20 // as it comes, which clients are told; Kafka's telemetry.max.bytes
	maxPlainBytes = 4 << 20 // decompressed
	// maxFields bounds the protobuf fields in a report. An empty field takes two bytes on the wire but up to
	// two hundred in memory. A data point has about fifteen fields.
	maxFields = 200_000
	maxDepth  = 16 // of messages in messages
)

// Codecs are those that clients may use, the best one first.
var Codecs = []int8{int8(batch.Zstd), int8(batch.LZ4), int8(batch.Gzip), int8(batch.Snappy)}

func knownCodec(codec int8) bool {
	return codec >= int8(batch.NoCompression) && codec <= int8(batch.Zstd)
}

var errFields = errors.New("it has more fields than allowed")

// read decodes a report.
func read(codec int8, data []byte) (*otlp.MetricsData, error) {
	plain, err := batch.Decompress(batch.Codec(codec), data, maxPlainBytes)
	if err != nil {
		return nil, fmt.Errorf("decompress %s: %w", batch.Codec(codec), err)
	}
	report, left := &otlp.MetricsData{}, maxFields
	if err := checkFields(report.ProtoReflect().Descriptor(), plain, maxDepth, &left); err != nil {
		return nil, err
	}
	return report, proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(plain, report)
}

// checkFields returns an error if an encoded message has more fields than are left, or is nested too deeply.
func checkFields(message protoreflect.MessageDescriptor, data []byte, depth int, left *int) error {
	for len(data) > 0 {
		if *left--; *left < 0 || depth == 0 {
			return errFields
		}
		number, kind, tag := protowire.ConsumeTag(data)
		if tag < 0 {
			return protowire.ParseError(tag)
		}
		size := protowire.ConsumeFieldValue(number, kind, data[tag:])
		if size < 0 {
			return protowire.ParseError(size)
		}
		field := message.Fields().ByNumber(number)
		if field != nil && field.Message() != nil && kind == protowire.BytesType {
			inner, _ := protowire.ConsumeBytes(data[tag:])
			if err := checkFields(field.Message(), inner, depth-1, left); err != nil {
				return err
			}
		}
		data = data[tag+size:]
	}
	return nil
}
