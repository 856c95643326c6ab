"""Usage: canary.py BOOTSTRAP TOPIC PARTITIONS INTERVAL_MS [PRODUCER_SETTING=VALUE]..."""

import itertools
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer

BOOTSTRAP, TOPIC, PARTITIONS, INTERVAL = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
WORKLOAD = os.environ.get("CANARY_WORKLOAD")
TRANSACTIONS = WORKLOAD == "transactions"
CONNECTION = {"bootstrap.servers": BOOTSTRAP}
if trusted := os.environ.get("CANARY_TRUSTED_PEM"):
    CONNECTION |= {"security.protocol": "ssl", "ssl.ca.location": trusted}


def now():
    return time.time_ns() // 1_000_000


def write(line):
    os.write(1, (line + "\n").encode())


def report(event, error, message):
    if error:
        write(f"unsent {error}" if event == "acked" else f"failed {error}")
    elif message.topic() == TOPIC:
        write(f"{event} {message.partition()} {message.offset()} {message.value().decode()} {now()}")


def consume():
    consumer = Consumer({**CONNECTION, "group.id": TOPIC, "auto.offset.reset": "earliest", "enable.auto.commit": not TRANSACTIONS})
    consumer.subscribe(os.environ.get("CANARY_TOPICS", TOPIC).split(","), on_assign=lambda *_: write("assigned"))
    while True:
        message = consumer.poll(1)
        if message is not None:
            report("read", message.error(), message)
            if TRANSACTIONS and not message.error():
                try:
                    consumer.commit(message, asynchronous=False)
                except KafkaException as error:
                    write(f"failed {error}")


def produce():
    settings = dict(argument.split("=", 1) for argument in sys.argv[5:])
    if TRANSACTIONS:
        settings["transactional.id"] = TOPIC
    elif WORKLOAD == "one-retry":
        settings["retries"] = 1
    producer = Producer({**CONNECTION, "enable.idempotence": True, **settings})
    if TRANSACTIONS:
        producer.init_transactions()
    for number in itertools.count():
        sent = now()
        if TRANSACTIONS:
            producer.begin_transaction()
        for partition in range(PARTITIONS):
            producer.produce(TOPIC, f"{number} {sent}", partition=partition, on_delivery=lambda *result: report("acked", *result))
        if TRANSACTIONS:
            producer.commit_transaction()
        while (left := sent + INTERVAL - now()) > 0:
            producer.poll(left / 1000)


threading.Thread(target=consume, daemon=True).start()
produce()
