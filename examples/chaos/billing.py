"""Writes an invoice for each order. It has a mistake, which docs/use/chaos-tests.md finds."""
import os
import time

from confluent_kafka import Consumer, Producer

servers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
consumer = Consumer({"bootstrap.servers": servers, "group.id": "billing",
                     "auto.offset.reset": "earliest", "enable.auto.commit": False})
producer = Producer({"bootstrap.servers": servers})
consumer.subscribe(["orders"])
while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    consumer.commit(message=order, asynchronous=False)
    time.sleep(0.02)  # prices the order
    producer.produce("invoices", order.value(), order.key())
    producer.flush()
