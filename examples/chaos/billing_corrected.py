"""Writes an invoice for each order, at least once. It commits an order only when its invoice is acknowledged."""
import os

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer


def check(error: KafkaError | None, _: Message) -> None:
    if error is not None:
        raise KafkaException(error)


servers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
consumer = Consumer({"bootstrap.servers": servers, "group.id": "billing",
                     "auto.offset.reset": "earliest", "enable.auto.commit": False})
producer = Producer({"bootstrap.servers": servers})
consumer.subscribe(["orders"])
while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    producer.produce("invoices", order.value(), order.key(), on_delivery=check)
    producer.flush()
    consumer.commit(message=order, asynchronous=False)
