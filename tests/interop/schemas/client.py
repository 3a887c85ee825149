"""Writes and reads records with the serializers of confluent-kafka. schemas.sh describes the commands."""

import json
import os
import sys
from pathlib import Path

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import (
    Schema,
    SchemaReference,
    SchemaRegistryClient,
)
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import (
    ProtobufDeserializer,
    ProtobufSerializer,
)
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory
from google.protobuf.message import Message

DEADLINE_SECONDS = 180
BOOTSTRAP = os.environ["BOOTSTRAP"]
registry = SchemaRegistryClient({"url": os.environ["REGISTRY"]})


def load(name: str) -> str:
    return Path("testdata", name).read_text(encoding="utf-8")


def order_class(version: str) -> type[Message]:
    files = descriptor_pb2.FileDescriptorSet.FromString(Path(f"order-{version}.binpb").read_bytes())
    return message_factory.GetMessages(files.file)["shop.Order"]


def order_schema(version: str, extension: str, schema_type: str, reference: str) -> Schema:
    """Registers the schema of an address, and returns that of an order, which refers to it."""
    subject = f"address.{extension}"
    registry.register_schema(subject, Schema(load(subject), schema_type))
    return Schema(load(f"order-{version}.{extension}"), schema_type, [SchemaReference(reference, subject, 1)])


def serialize(topic: str, version: str) -> object:
    """Serializes the value of a version. The serializer registers the schema."""
    value = json.loads(load(f"value-{version}.json"))
    context = SerializationContext(topic, MessageField.VALUE)
    if topic.endswith(".avsc"):
        return AvroSerializer(registry, order_schema(version, "avsc", "AVRO", "shop.Address"))(value, context)
    if topic.endswith(".json"):
        return JSONSerializer(order_schema(version, "json", "JSON", "address.json"), registry)(value, context)
    order = order_class(version)
    return ProtobufSerializer(order, registry)(order(**value), context)


def deserialize(topic: str, data: bytes | None) -> object:
    context = SerializationContext(topic, MessageField.VALUE)
    if topic.endswith(".avsc"):
        return AvroDeserializer(registry)(data, context)
    if topic.endswith(".json"):
        return JSONDeserializer(None, schema_registry_client=registry)(data, context)
    order = ProtobufDeserializer(order_class("2"), schema_registry_client=registry)(data, context)
    assert isinstance(order, Message)
    return json_format.MessageToDict(order)


def write(topics: list[str]) -> None:
    producer = Producer({"bootstrap.servers": BOOTSTRAP, "enable.idempotence": True})
    for topic in topics:
        for version in ("1", "2"):
            data = serialize(topic, version)
            assert isinstance(data, bytes)
            producer.produce(topic, data)
        try:
            serialize(topic, "incompatible")
        except SchemaRegistryError as error:
            if error.http_status_code != 409:
                raise
            print(topic, "refused:", error)
    if producer.flush(DEADLINE_SECONDS) > 0:
        sys.exit("some records were not delivered")


def read(topics: list[str]) -> None:
    consumer = Consumer({"bootstrap.servers": BOOTSTRAP, "group.id": "python", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, 0) for topic in topics])
    records = consumer.consume(2 * len(topics), DEADLINE_SECONDS)
    consumer.close()
    for topic in topics:
        for record in records:
            if record.topic() == topic:
                print(json.dumps(deserialize(topic, record.value())))


if __name__ == "__main__":
    {"write": write, "read": read}[sys.argv[1]](sys.argv[2:])
