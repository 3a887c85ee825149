"""The client on librdkafka. ../doc.go says what it does and prints."""
import itertools
import os
import sys
import threading
import time

from confluent_kafka import Consumer, Producer

bootstrap, name, rate, *topics = sys.argv[1:]
stop = threading.Event()


def say(*words):
    os.write(1, (' '.join(map(str, words)) + '\n').encode())


def report(kind, who, error, m):
    if error:
        say('failed', who, error)
    else:
        say(kind, who, m.topic(), m.partition(), m.offset(), m.value().decode())


def produce():
    # The timeout and the queue have to outlast the switch, also on a slow machine.
    producer = Producer({'bootstrap.servers': bootstrap, 'enable.idempotence': True, 'delivery.timeout.ms': 900000,
                         'queue.buffering.max.messages': 0})
    began = time.monotonic()
    for i in itertools.count():
        value = '%s-%d' % (name, i)
        producer.produce(name, value, value, on_delivery=lambda error, m: report('acked', 'producer', error, m))
        producer.poll(0)
        if stop.wait(0.02 if began + i / int(rate) > time.monotonic() else 0):
            break
    producer.flush()
    say('flushed')


def consume(protocol):
    group = name + '-' + protocol
    consumer = Consumer({
        'bootstrap.servers': bootstrap, 'group.id': group, 'group.protocol': protocol,
        'isolation.level': 'read_committed', 'auto.offset.reset': 'error'})
    consumer.subscribe(topics)
    while True:
        for m in consumer.consume(500, 0.2):
            report('read', group, m.error(), m)


threading.excepthook = lambda failure: say('failed', failure.thread.name, repr(failure.exc_value))
threading.Thread(target=produce).start()
for protocol in 'classic', 'consumer':
    threading.Thread(target=consume, args=[protocol]).start()
sys.stdin.read()
stop.set()
threading.Event().wait()
