"""Hosts the clients on librdkafka. ../doc.go describes their roles, their commands and their events."""

import faulthandler
import os
import signal
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

PARTITIONS = 3
PAUSE_SECONDS = 0.2  # after each record of a producer
WORK_SECONDS = 0.5  # in each transaction
ABORT_EVERY = 10
PATIENCE_MS = 600_000  # outlasts the deadline of the test


@dataclass
class Record:
    partition: int
    offset: int
    value: str


def record_of(message: Message) -> Record:
    partition, offset, value = message.partition(), message.offset(), message.value()
    if partition is None or offset is None or value is None:
        raise ValueError(f"a record has partition {partition}, offset {offset} and value {value!r}")
    return Record(partition, offset, value.decode())


@dataclass
class Client:
    role: str
    name: str
    protocol: str
    rack: str
    source: str
    sink: str
    stop: threading.Event = field(default_factory=threading.Event, init=False)

    def run(self) -> None:
        {"producer": self.produce, "consumer": self.consume, "processor": self.process}[self.role]()
        self.report("closed")

    def report(self, event: str, *details: object) -> None:
        os.write(1, (" ".join(map(str, [event, self.name, *details])) + "\n").encode())

    def log(self, error: object) -> None:
        os.write(2, f"{self.name} {error}\n".encode())

    def settings(self) -> dict[str, Any]:
        return {
            "bootstrap.servers": sys.argv[1],
            "client.id": self.name,
            "client.rack": self.rack,
            "reconnect.backoff.max.ms": 1000,  # The default adds up to 10 s to each restart.
        }

    def produce(self) -> None:
        producer = Producer(self.settings() | {"enable.idempotence": True})
        count = 0
        while not self.stop.wait(PAUSE_SECONDS):
            value = f"{self.name}/{count}"
            producer.produce(self.sink, value, partition=count % PARTITIONS, on_delivery=self.delivered)
            producer.poll(0)
            count += 1
        producer.flush()

    def delivered(self, error: KafkaError | None, message: Message) -> None:
        if error:
            raise KafkaException(error)
        record = record_of(message)
        self.report("acked", record.partition, record.offset, record.value)

    def new_consumer(self) -> Consumer:
        settings = self.settings() | {
            "group.id": self.name,
            "group.protocol": self.protocol,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": self.role == "consumer",
        }
        if self.protocol == "classic":
            settings["session.timeout.ms"] = 10_000
        return Consumer(settings)

    def poll(self, consumer: Consumer, seconds: float) -> Record | None:
        message = consumer.poll(seconds)
        if message is None:
            return None
        if error := message.error():
            if error.fatal():
                raise KafkaException(error)
            self.log(error)  # The library has to recover from all other errors.
            return None
        return record_of(message)

    def consume(self) -> None:
        consumer = self.new_consumer()
        consumer.subscribe([self.source])
        while not self.stop.is_set():
            if record := self.poll(consumer, PAUSE_SECONDS):
                self.report("read", record.partition, record.offset, record.value)
        consumer.close()

    def process(self) -> None:
        batch: list[Record] = []
        positions: dict[int, int] = {}  # the next offset of each partition that was read in its current assignment

        def revoked(_: Consumer, partitions: list[TopicPartition]) -> None:
            batch[:] = [r for r in batch if all(r.partition != p.partition for p in partitions)]
            for p in partitions:
                positions.pop(p.partition, None)

        # An abort waits for the records in flight. If a kill fails their request, the library queues them again but
        # sends nothing more, so the abort lasts until they time out. They keep the timeout of a default transaction.
        timeouts = {"transaction.timeout.ms": PATIENCE_MS, "message.timeout.ms": 60_000}
        producer = Producer(self.settings() | timeouts | {"transactional.id": self.name})
        self.retry(producer.init_transactions)
        consumer = self.new_consumer()
        consumer.subscribe([self.source], on_revoke=revoked)
        transaction = 0
        while not self.stop.is_set():
            if record := self.poll(consumer, 0 if batch else PAUSE_SECONDS):
                # If records and then metadata arrive while librdkafka asks where an old leader epoch ends, the library
                # takes that end for a truncation, and silently seeks to it. Java's consumer asks again (KAFKA-8429).
                # The seek can also skip records that were not polled yet, which the test then reports as a failure.
                if record.offset < positions.get(record.partition, 0):
                    self.log(f"the library has delivered {record} again")
                    continue
                positions[record.partition] = record.offset + 1
                batch.append(record)
            elif batch:
                transaction += 1
                if self.transact(producer, consumer, transaction, batch):
                    self.report("committed", transaction)
                else:
                    positions.update(self.abort(producer, consumer, batch))
                    self.report("aborted", transaction)
                batch.clear()
        consumer.close()

    def transact(self, producer: Producer, consumer: Consumer, transaction: int, batch: list[Record]) -> bool:
        """Returns True if the transaction is committed, and False if it has to be aborted."""
        ends = {r.partition: r.offset + 1 for r in batch}
        offsets = [TopicPartition(self.source, partition, end) for partition, end in ends.items()]
        member = consumer.consumer_group_metadata()
        producer.begin_transaction()
        try:
            for r in batch:
                self.report("read", r.partition, r.offset, r.value)
                producer.produce(self.sink, f"{self.name}/{transaction}/{r.value}", partition=r.partition)
            time.sleep(WORK_SECONDS)
            self.retry(lambda: producer.send_offsets_to_transaction(offsets, member))
            if transaction % ABORT_EVERY == 0:
                producer.flush()  # The records reach the log, where consumers have to skip them.
                return False
            self.retry(producer.commit_transaction)
        except KafkaException as failure:
            if not failure.args[0].txn_requires_abort():
                raise
            self.log(failure)
            return False
        return True

    def abort(self, producer: Producer, consumer: Consumer, batch: list[Record]) -> dict[int, int]:
        """Returns the offsets from which the partitions of the batch are read again."""
        self.retry(producer.abort_transaction)
        starts = {r.partition: r.offset for r in reversed(batch)}
        for partition, start in starts.items():
            consumer.seek(TopicPartition(self.source, partition, start))
        return starts

    def retry(self, call: Callable[[], None]) -> None:
        """Repeats a transactional call for as long as the library asks for that."""
        while True:
            try:
                return call()
            except KafkaException as failure:
                if not failure.args[0].retriable():
                    raise
                self.log(failure)


def main() -> None:
    clients: dict[str, Client] = {}

    def failed(failure: threading.ExceptHookArgs) -> None:
        threading.__excepthook__(failure)
        clients[threading.current_thread().name].report("failed", failure.exc_value)

    threading.excepthook = failed
    faulthandler.enable()
    faulthandler.register(signal.SIGQUIT)
    for command in map(str.split, sys.stdin):
        if command[0] == "stop":
            clients[command[1]].stop.set()
        else:
            client = clients[command[1]] = Client(*command)
            threading.Thread(target=client.run, name=client.name, daemon=True).start()


if __name__ == "__main__":
    main()
