"""The share consumer of confluent-kafka-python, which is librdkafka's: the steps that ../README.md lists.

    PROGRAM BOOTSTRAP
"""
import sys
import time

from confluent_kafka import AcknowledgeType, KafkaException, Producer, ShareConsumer
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic, ResourceType

PATIENCE = 180


class Shares:
    def __init__(self, bootstrap):
        self.base = {'bootstrap.servers': bootstrap}

    def prepare(self, step, partitions, count):
        """Makes a topic with records that are their numbers, and a group of the same name that begins with the first."""
        name, admin, producer = 'interop-confluent-shares-' + step, AdminClient(self.base), Producer(self.base)
        admin.create_topics([NewTopic(name, partitions, 1)])[name].result(PATIENCE)
        earliest = ConfigEntry('share.auto.offset.reset', 'earliest', incremental_operation=AlterConfigOpType.SET)
        group = ConfigResource(ResourceType.GROUP, name, incremental_configs=[earliest])
        admin.incremental_alter_configs([group])[group].result(PATIENCE)
        self.write(producer, name, partitions, range(count))
        return name, producer

    def write(self, producer, name, partitions, numbers):
        for i in numbers:
            producer.produce(name, value=str(i), partition=i % partitions)
        assert producer.flush(PATIENCE) == 0, 'records are not delivered'

    def worker(self, name, mode):
        worker = ShareConsumer(dict(self.base, **{'group.id': name, 'share.acknowledgement.mode': mode, 'max.poll.records': 50}))
        worker.subscribe([name])
        return worker

    def take(self, workers, count, verdict=None):
        """Returns the numbers and delivery counts of so many records, once what was said of them has been taken."""
        got, end = [], time.time() + PATIENCE
        while len(got) < count:
            assert time.time() < end, 'got %d records of %d' % (len(got), count)
            for worker in workers:
                for m in worker.poll(0.1):
                    if m.error():
                        raise KafkaException(m.error())
                    got.append((int(m.value()), m.delivery_count()))
                    if verdict:
                        worker.acknowledge(m, verdict(*got[-1]))
                refused = [e for e in worker.commit_sync(PATIENCE).values() if e]
                assert not refused, refused
        return sorted(got)

    def implicit(self):
        name, _ = self.prepare('implicit', 3, 1000)
        with self.worker(name, 'implicit') as one, self.worker(name, 'implicit') as two:
            got = self.take([one, two], 1000)
        assert got == [(i, 1) for i in range(1000)], 'not each record has come once'

    def explicit(self):
        def verdict(i, deliveries):
            return (AcknowledgeType.ACCEPT, AcknowledgeType.REJECT, AcknowledgeType.RELEASE)[i % 3 if deliveries == 1 else 0]

        name, producer = self.prepare('explicit', 1, 30)
        with self.worker(name, 'explicit') as one:
            got = self.take([one], 40, verdict)
        assert got == sorted([(i, 1) for i in range(30)] + [(i, 2) for i in range(2, 30, 3)]), got
        self.write(producer, name, 1, [30])  # whatever else was left would come before it
        with self.worker(name, 'explicit') as two:
            got = self.take([two], 1, verdict)
        assert got == [(30, 1)], got


def main():
    run, passed, failed = Shares(sys.argv[1]), 0, 0
    for name in 'implicit', 'explicit':
        try:
            getattr(run, name)()
            passed += 1
        except Exception as e:  # the run goes on with what is left
            failed += 1
            print('FAIL confluent: shares: %s: %s: %s' % (name, type(e).__name__, str(e)[:300]), flush=True)
    print('%d passed, %d failed' % (passed, failed))
    sys.exit(1 if failed or not passed else 0)


if __name__ == '__main__':
    main()
