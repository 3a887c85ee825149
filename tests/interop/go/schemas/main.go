package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"path"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

const deadline = 3 * time.Minute

var types = map[string]sr.SchemaType{".avsc": sr.TypeAvro, ".proto": sr.TypeProtobuf, ".json": sr.TypeJSON}

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: schemas compile | write TOPIC... | read TOPIC...")
	}
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	registry := must(sr.NewClient(sr.URLs(os.Getenv("REGISTRY")), sr.HTTPClient(http.DefaultClient)))
	kafka := must(kgo.NewClient(kgo.SeedBrokers(os.Getenv("BOOTSTRAP"))))
	defer kafka.Close()
	switch os.Args[1] {
	case "compile":
		writeDescriptors(ctx)
	case "write":
		for _, topic := range os.Args[2:] {
			write(ctx, kafka, registry, topic)
		}
	case "read":
		read(ctx, kafka, registry, os.Args[2:])
	default:
		log.Fatalf("unknown command %q", os.Args[1])
	}
}

func mustSucceed(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	mustSucceed(err)
	return value
}

func load(name string) string { return string(must(os.ReadFile("testdata/" + name))) }

func write(ctx context.Context, kafka *kgo.Client, registry *sr.Client, topic string) {
	extension := path.Ext(topic)
	subject, format := "address"+extension, types[extension]
	address := must(registry.CreateSchema(ctx, subject, sr.Schema{Type: format, Schema: load(subject)}))
	if address.Version != 1 {
		log.Fatalf("%s has version %d, although all clients register the same schema", subject, address.Version)
	}
	references := []sr.SchemaReference{{Name: subject, Subject: subject, Version: 1}}
	if format == sr.TypeAvro {
		references[0].Name = "shop.Address"
	}
	register := func(version string) (sr.SubjectSchema, error) {
		order := sr.Schema{Type: format, Schema: load("order-" + version + extension), References: references}
		return registry.CreateSchema(ctx, topic+"-value", order)
	}
	for _, version := range []string{"1", "2"} {
		value := document(load("value-" + version + ".json"))
		data := serdeOf(ctx, registry, must(register(version)).ID).MustEncode(value)
		mustSucceed(kafka.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: data}).FirstErr())
	}
	_, err := register("incompatible")
	if refusal, ok := errors.AsType[*sr.ResponseError](err); !ok || refusal.StatusCode != http.StatusConflict {
		log.Fatalf("%s: got %v, want status 409", topic, err)
	}
	fmt.Println(topic, "refused:", err)
}

func read(ctx context.Context, kafka *kgo.Client, registry *sr.Client, topics []string) {
	kafka.AddConsumeTopics(topics...)
	lines := map[string]string{}
	for count := 0; count < 2*len(topics); {
		fetches := kafka.PollFetches(ctx)
		mustSucceed(fetches.Err())
		for _, record := range fetches.Records() {
			id, _, err := new(sr.ConfluentHeader).DecodeID(record.Value)
			mustSucceed(err)
			var value document
			mustSucceed(serdeOf(ctx, registry, id).Decode(record.Value, &value))
			lines[record.Topic] += string(value) + "\n"
			count++
		}
	}
	for _, topic := range topics {
		fmt.Print(lines[topic])
	}
}
