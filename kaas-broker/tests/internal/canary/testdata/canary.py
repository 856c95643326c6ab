"""Usage: canary.py BOOTSTRAP TOPIC PARTITIONS INTERVAL_MS [PRODUCER_SETTING=VALUE]..."""

import itertools
import os
import sys
import threading
import time

from confluent_kafka import Consumer, Producer

BOOTSTRAP, TOPIC, PARTITIONS, INTERVAL = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])


def now():
    return time.time_ns() // 1_000_000


def write(line):
    os.write(1, (line + "\n").encode())


def report(event, error, message):
    if error:
        write(f"failed {error}")
    else:
        write(f"{event} {message.partition()} {message.offset()} {message.value().decode()} {now()}")


def consume():
    consumer = Consumer({"bootstrap.servers": BOOTSTRAP, "group.id": TOPIC, "auto.offset.reset": "earliest"})
    consumer.subscribe([TOPIC], on_assign=lambda *_: write("assigned"))
    while True:
        message = consumer.poll(1)
        if message is not None:
            report("read", message.error(), message)


def produce():
    settings = dict(argument.split("=", 1) for argument in sys.argv[5:])
    producer = Producer({"bootstrap.servers": BOOTSTRAP, "enable.idempotence": True, **settings})
    for number in itertools.count():
        sent = now()
        for partition in range(PARTITIONS):
            producer.produce(TOPIC, f"{number} {sent}", partition=partition, on_delivery=lambda *result: report("acked", *result))
        while (left := sent + INTERVAL - now()) > 0:
            producer.poll(left / 1000)


threading.Thread(target=consume, daemon=True).start()
produce()
