"""The worker of a work queue with librdkafka. ../doc.go describes what it prints and reads."""

import sys

from confluent_kafka import AcknowledgeType, KafkaException, Message, ShareConsumer

VERDICTS: dict[str, AcknowledgeType] = {
    "accept": AcknowledgeType.ACCEPT,
    "release": AcknowledgeType.RELEASE,
    "reject": AcknowledgeType.REJECT,
}


def say(*words: object) -> None:
    """Writes a line at once, so that the library's log cannot split it."""
    sys.stdout.write(" ".join(map(str, words)) + "\n")
    sys.stdout.flush()


def text(data: str | bytes | None) -> str:
    return data.decode() if isinstance(data, bytes) else str(data)


def report(job: Message) -> None:
    if job.error():
        raise KafkaException(job.error())
    headers = ",".join(f"{name}={text(value)}" for name, value in dict(job.headers() or []).items())
    position = job.offset(), job.timestamp()[1]
    say("job", job.delivery_count(), *position, text(job.key()), headers, text(job.value()))


def commit(consumer: ShareConsumer) -> bool:
    results = consumer.commit_sync()
    errors = [error for error in results.values() if error]
    if errors:
        say("commit:", errors)
    return bool(results) and not errors


def main() -> None:
    consumer = ShareConsumer(
        {"bootstrap.servers": sys.argv[1], "group.id": "workers", "share.acknowledgement.mode": "explicit"}
    )
    consumer.subscribe(["jobs"])
    while True:
        if jobs := list(consumer.poll(1)):
            for job in jobs:
                report(job)
            say("polled")
            for job, verdict in zip(jobs, input().split(), strict=True):
                consumer.acknowledge(job, VERDICTS[verdict])
            say("committed", str(commit(consumer)).lower())


if __name__ == "__main__":
    main()
