"""Stores one invoice for each order in SQLite, correctly or with a mistake.

    invoices.py correct|marker-first|swallow-errors|commit-at-shutdown    runs the consumer
    invoices.py print                                                     prints the orders that have invoices
    invoices.py lock                                                      locks the database until it is ended
"""
import json
import os
import signal
import sqlite3
import sys
import threading
import time

from confluent_kafka import Consumer, Message


def connect(timeout: float) -> sqlite3.Connection:
    return sqlite3.connect(os.path.join(os.environ["CHAOS_DIR"], "shop.db"), timeout=timeout)


def bill(database: sqlite3.Connection, order: Message, mode: str) -> None:
    order_id = json.loads(order.value() or "")["id"]
    with database:
        if database.execute("insert or ignore into seen values (?)", [order_id]).rowcount == 0:
            return
        if mode == "marker-first":
            database.commit()
        time.sleep(0.01)  # prices the order
        database.execute("insert into invoices values (?)", [order_id])


def consume(mode: str) -> None:
    with connect(30) as database:
        database.execute("create table if not exists seen (id integer primary key)")
        database.execute("create table if not exists invoices (id integer)")
    database = connect(0.2)
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    consumer = Consumer({
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "group.id": "billing",
        "auto.offset.reset": "earliest", "enable.auto.commit": False,
    })
    consumer.subscribe(["orders"])
    while not stopping.is_set():
        orders = [order for order in consumer.consume(100, 0.05) if not order.error()]
        for order in orders:
            if mode == "commit-at-shutdown" and stopping.is_set():
                break
            try:
                bill(database, order, mode)
            except sqlite3.OperationalError as error:
                if mode != "swallow-errors":
                    raise
                print("cannot bill an order:", error)
        if orders:
            consumer.commit(asynchronous=False)
    consumer.close()


if sys.argv[1] == "print":
    for (billed,) in connect(30).execute("select id from invoices"):
        print(billed)
elif sys.argv[1] == "lock":
    locked = connect(30)
    locked.execute("begin exclusive")
    signal.pause()
else:
    consume(sys.argv[1])
