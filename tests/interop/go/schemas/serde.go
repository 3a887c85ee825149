package main

import (
	"bytes"
	"context"
	"os"

	"github.com/bufbuild/protocompile"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// document is the JSON of a value.
type document []byte

// converter turns JSON into a payload, or a payload into JSON.
type converter func([]byte) []byte

// serdeOf returns a Serde for documents, built from the registry's texts of a schema and its one reference.
func serdeOf(ctx context.Context, registry *sr.Client, id int) *sr.Serde {
	order := must(registry.SchemaByID(ctx, id))
	address := must(registry.SchemaTextByVersion(ctx, order.References[0].Subject, order.References[0].Version))
	var encode, decode converter
	var index []int
	switch order.Type {
	case sr.TypeAvro:
		encode, decode = avroConverters(order.Schema, address)
	case sr.TypeProtobuf:
		encode, decode = protobufConverters(compile(ctx, order.Schema, address).Messages().Get(0))
		index = []int{0}
	case sr.TypeJSON:
		encode, decode = bytes.TrimSpace, bytes.TrimSpace
	}
	serde := sr.NewSerde()
	serde.Register(id, document{}, sr.Index(index...),
		sr.EncodeFn(func(value any) ([]byte, error) { return encode(value.(document)), nil }),
		sr.DecodeFn(func(payload []byte, value any) error {
			*value.(*document) = decode(payload)
			return nil
		}))
	return serde
}

func avroConverters(order, address string) (encode, decode converter) {
	var cache avro.SchemaCache
	must(cache.Parse(address))
	schema := must(cache.Parse(order))
	encode = func(text []byte) []byte {
		var value any
		mustSucceed(schema.DecodeJSON(text, &value))
		return must(schema.Encode(value))
	}
	return encode, func(payload []byte) []byte {
		var value any
		must(schema.Decode(payload, &value))
		return must(schema.EncodeJSON(value))
	}
}

func protobufConverters(descriptor protoreflect.MessageDescriptor) (encode, decode converter) {
	message := dynamicpb.NewMessage(descriptor)
	encode = func(text []byte) []byte {
		mustSucceed(protojson.Unmarshal(text, message))
		return must(proto.Marshal(message))
	}
	return encode, func(payload []byte) []byte {
		mustSucceed(proto.Unmarshal(payload, message))
		return must(protojson.Marshal(message))
	}
}

func compile(ctx context.Context, order, address string) protoreflect.FileDescriptor {
	files := protocompile.SourceAccessorFromMap(map[string]string{"order.proto": order, "address.proto": address})
	compiler := protocompile.Compiler{Resolver: &protocompile.SourceResolver{Accessor: files}}
	return must(compiler.Compile(ctx, "order.proto"))[0]
}

func writeDescriptors(ctx context.Context) {
	for _, name := range []string{"order-1", "order-2", "order-incompatible"} {
		order := compile(ctx, load(name+".proto"), load("address.proto"))
		set := &descriptorpb.FileDescriptorSet{File: []*descriptorpb.FileDescriptorProto{
			protodesc.ToFileDescriptorProto(order.Imports().Get(0)), protodesc.ToFileDescriptorProto(order),
		}}
		mustSucceed(os.WriteFile(name+".binpb", must(proto.Marshal(set)), 0o600))
	}
}
