"""confluent-kafka-python takes records from one topic to another in transactions that commit the offsets too, each
to the partition that it came from, until standard input ends; ../README.md has what it says.

    PROGRAM BOOTSTRAP PROTOCOL GROUP TRANSACTIONAL_ID SOURCE SINK
"""
import os
import sys
import threading
from typing import Any, Callable, NoReturn

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

PATIENCE = 10
# How long to wait for records, in seconds, and how many go into a transaction.
WAIT, MOST = 0.2, 100
FENCED = (KafkaError._FENCED, KafkaError.PRODUCER_FENCED, KafkaError.INVALID_PRODUCER_EPOCH)


def tell(word, rest):
    os.write(1, ('%s %s' % (word, rest))[:1000].replace('\n', ' ').encode() + b'\n')


def give_up(name: str) -> NoReturn:
    tell('ended', '%s does not return, although its time is over' % name)
    os._exit(0)


def insist(call: Callable[..., Any], *arguments: Any) -> Any:
    """Calls again for as long as the client says that this may help: what was begun goes on.

    A call that outlasts its own timeout ends the program, and another one takes its place. librdkafka 2.10 and
    later never returns from send_offsets_to_transaction if the group's coordinator leaves the metadata meanwhile
    (confluentinc/librdkafka#5511), as a node does that needs more than some seconds to start again.
    """
    while True:
        guard = threading.Timer(2 * PATIENCE, give_up, [call.__name__])
        guard.start()
        try:
            return call(*arguments, PATIENCE)
        except KafkaException as e:
            if not e.args[0].retriable():
                raise
            tell('waits', '%s: %s' % (call.__name__, e))
        finally:
            guard.cancel()


class Chain:
    def __init__(self, bootstrap, protocol, group, name, source, sink):
        self.source, self.sink = source, sink
        self.batch = {}  # by partition: records of the source that are not taken yet
        self.positions = {}  # by partition: the next offset, once a record has come since the assignment or rewind
        base = {'bootstrap.servers': bootstrap, 'log_level': 1, 'reconnect.backoff.ms': 20, 'reconnect.backoff.max.ms': 200}
        self.producer = Producer(dict(base, **{
            'transactional.id': name, 'transaction.timeout.ms': 20000, 'linger.ms': 0, 'retry.backoff.ms': 20,
            'retry.backoff.max.ms': 200}))
        settings = dict(base, **{
            'group.id': group, 'group.protocol': protocol, 'isolation.level': 'read_committed', 'auto.offset.reset': 'earliest',
            'enable.auto.commit': False, 'fetch.wait.max.ms': int(WAIT * 1000)})
        if protocol == 'classic':
            settings.update({
                'session.timeout.ms': 3000, 'heartbeat.interval.ms': 300, 'partition.assignment.strategy': 'cooperative-sticky'})
        self.consumer = Consumer(settings)

    def run(self, ended):
        insist(self.producer.init_transactions)
        self.consumer.subscribe([self.source], on_revoke=self.gone, on_lost=self.gone)
        while not ended.is_set():
            self.fill()
            if self.batch:
                self.take()

    def fill(self):
        """Collects what there is. What belongs to partitions that are revoked meanwhile is for others to take."""
        wait = WAIT
        for _ in range(MOST):
            message = self.consumer.poll(wait)
            if message is None:
                return
            if message.error():
                if not message.error().retriable():
                    raise KafkaException(message.error())
                return
            # At a change of leader, librdkafka can go back by itself; ../restarts/testdata/host.py has the cause.
            if message.offset() < self.positions.get(message.partition(), 0):
                continue
            self.positions[message.partition()] = message.offset() + 1
            self.batch.setdefault(message.partition(), []).append(message)
            wait = 0

    def gone(self, _, partitions):
        for p in partitions:
            self.batch.pop(p.partition, None)
            self.positions.pop(p.partition, None)

    def take(self):
        """One transaction. Where it has to be aborted, its records come again; where it cannot be, this raises."""
        batch, self.batch = self.batch, {}
        try:
            self.producer.begin_transaction()
            for partition, messages in batch.items():
                for m in messages:
                    self.producer.produce(self.sink, value=m.value(), partition=partition)
            offsets = [TopicPartition(self.source, p, messages[-1].offset() + 1) for p, messages in batch.items()]
            insist(self.producer.send_offsets_to_transaction, offsets, self.consumer.consumer_group_metadata())
            insist(self.producer.commit_transaction)
        except KafkaException as e:
            if not e.args[0].txn_requires_abort():
                raise
            insist(self.producer.abort_transaction)
            self.rewind()
            tell('aborted', e)
            return
        tell('committed', sum(map(len, batch.values())))

    def rewind(self):
        """Goes back to what is committed, as nothing of the aborted transaction is."""
        self.positions.clear()
        for at in self.consumer.committed(self.consumer.assignment(), PATIENCE):
            if at.error:
                raise KafkaException(at.error)
            self.consumer.seek(TopicPartition(at.topic, at.partition, max(at.offset, 0)))


def main():
    ended = threading.Event()

    def watch():
        sys.stdin.read()
        ended.set()

    threading.Thread(target=watch, daemon=True).start()
    chain = Chain(*sys.argv[1:])
    try:
        chain.run(ended)
    except KafkaException as e:
        tell('fenced' if e.args[0].code() in FENCED else 'ended', e)
    chain.consumer.close()
    # What the producer still had belongs to a transaction that will not be committed, and it would wait for that.
    os._exit(0)


if __name__ == '__main__':
    main()
