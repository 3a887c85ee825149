"""Copies the feed three times, each time in another kind of group, to the topic that has the name of the group.

It exits at any error, and its next start goes on from what is committed.
"""
import os
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from typing import NoReturn

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, ShareConsumer, TopicPartition

FEED = "haul-feed"
# The seconds between two batches, which keep the load small.
PAUSE = 2
# A worker that needs more seconds for a batch counts as hung. librdkafka never returns from
# send_offsets_to_transaction if the group's coordinator leaves the metadata meanwhile.
PATIENCE = 90
LOGIN = {
    "bootstrap.servers": os.environ["HAUL_SERVERS"], "security.protocol": "SASL_SSL",
    "ssl.ca.location": os.environ["HAUL_CA"], "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.username": os.environ["HAUL_USER"], "sasl.password": os.environ["HAUL_PASSWORD"], "log_level": "2",
}


def subscribe(group: str, protocol: str, on_assign: Callable[[], None] = lambda: None) -> Consumer:
    consumer = Consumer({
        **LOGIN, "group.id": group, "group.protocol": protocol, "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    })
    consumer.subscribe([FEED], on_assign=lambda *_: on_assign())
    return consumer


def without_errors(messages: Iterable[Message]) -> list[Message]:
    """Leaves out the errors from which the client recovers, and raises the others."""
    records = []
    for message in messages:
        if (error := message.error()) is None:
            records.append(message)
        elif error.fatal():
            raise KafkaException(error)
    return records


def take(consumer: Consumer) -> list[Message]:
    """Waits outside of the client. A call that waits can return records of partitions that it has lost meanwhile."""
    time.sleep(PAUSE)
    return without_errors(consumer.consume(5000, 0))


def without_repeats(records: list[Message], positions: dict[int, int]) -> list[Message]:
    """Leaves out the records before the positions of their partitions, and advances the positions.

    At a change of leader, librdkafka can go back by itself; ../../restarts/testdata/host.py has the cause.
    """
    fresh = []
    for record in records:
        partition, offset = record.partition() or 0, record.offset() or 0
        if offset >= positions.get(partition, 0):
            positions[partition] = offset + 1
            fresh.append(record)
    return fresh


def copy(records: list[Message], producer: Producer, topic: str) -> None:
    """Returns when the cluster has acknowledged the copies."""
    results: list[KafkaError | None] = []
    for record in records:
        producer.produce(topic, record.value(), record.key(), on_delivery=lambda error, _: results.append(error))
    producer.flush()
    for error in results:
        if error is not None:
            raise KafkaException(error)


def next_offsets(records: list[Message]) -> list[TopicPartition]:
    last = {record.partition() or 0: record.offset() or 0 for record in records}
    return [TopicPartition(FEED, partition, offset + 1) for partition, offset in last.items()]


def copy_in_transactions(name: str) -> Iterator[None]:
    producer = Producer({**LOGIN, "transactional.id": name})
    producer.init_transactions()
    positions: dict[int, int] = {}
    consumer = subscribe(name, "classic", on_assign=positions.clear)
    while True:
        if records := without_repeats(take(consumer), positions):
            producer.begin_transaction()
            copy(records, producer, name)
            producer.send_offsets_to_transaction(next_offsets(records), consumer.consumer_group_metadata())
            producer.commit_transaction()
        yield


def copy_and_commit(name: str) -> Iterator[None]:
    producer, consumer = Producer({**LOGIN, "enable.idempotence": True}), subscribe(name, "consumer")
    while True:
        if records := take(consumer):
            copy(records, producer, name)
            consumer.commit(offsets=next_offsets(records), asynchronous=False)
        yield


def copy_and_acknowledge(name: str) -> Iterator[None]:
    """Each poll acknowledges the records of the poll before it."""
    producer, consumer = Producer({**LOGIN, "enable.idempotence": True}), ShareConsumer({**LOGIN, "group.id": name})
    consumer.subscribe([FEED])
    while True:
        copy(without_errors(consumer.poll(PAUSE)), producer, name)
        yield


def end(name: str, cause: object) -> NoReturn:
    print(f"{name}: {cause}", flush=True)
    os._exit(1)


def run(name: str, worker: Callable[[str], Iterator[None]]) -> None:
    batches = worker(name)
    while True:
        watchdog = threading.Timer(PATIENCE, end, [name, "a call of the client does not return"])
        watchdog.start()
        next(batches)
        watchdog.cancel()


threading.excepthook = lambda failure: end(failure.thread.name if failure.thread else "", repr(failure.exc_value))
threads = [
    threading.Thread(target=run, name=name, args=[name, worker])
    for name, worker in [
        ("haul-python-classic", copy_in_transactions),
        ("haul-python-consumer", copy_and_commit),
        ("haul-python-share", copy_and_acknowledge),
    ]
]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
