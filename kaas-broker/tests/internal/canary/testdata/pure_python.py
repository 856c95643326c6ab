"""Usage: pure_python.py aiokafka|kafka-python BOOTSTRAP TOPIC PARTITIONS INTERVAL_MS"""

import asyncio
import itertools
import os
import sys
import threading
import time
from typing import Any

LIBRARY, BOOTSTRAP, TOPIC = sys.argv[1], sys.argv[2].split(","), sys.argv[3]
PARTITIONS, INTERVAL = int(sys.argv[4]), int(sys.argv[5]) / 1000
CONSUMER = {"bootstrap_servers": BOOTSTRAP, "group_id": TOPIC, "auto_offset_reset": "earliest"}


def now() -> int:
    return time.time_ns() // 1_000_000


def write(line: str) -> None:
    try:
        os.write(1, (line + "\n").encode())
    except BrokenPipeError:  # the parent process is gone
        os._exit(1)


def report(event: str, value: bytes, record: Any) -> None:
    write(f"{event} {record.partition} {record.offset} {value.decode()} {now()}")


def run_kafka_python() -> None:
    from kafka import KafkaConsumer, KafkaProducer
    from kafka.errors import KafkaError

    def consume() -> None:
        consumer = KafkaConsumer(TOPIC, **CONSUMER)
        while True:
            try:
                for record in consumer:
                    report("read", record.value, record)
            except KafkaError as error:
                write(f"failed {error!r}")

    threading.Thread(target=consume, daemon=True).start()
    producer = KafkaProducer(bootstrap_servers=BOOTSTRAP)
    for number in itertools.count():
        value = f"{number} {now()}".encode()
        for partition in range(PARTITIONS):
            sent = producer.send(TOPIC, value, partition=partition)
            sent.add_callback(report, "acked", value)
            sent.add_errback(lambda error: write(f"unsent {error!r}"))
        time.sleep(INTERVAL)


async def run_aiokafka() -> None:
    from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
    from aiokafka.errors import KafkaError

    async def consume() -> None:
        async with AIOKafkaConsumer(TOPIC, **CONSUMER) as consumer:
            while True:
                try:
                    record = await consumer.getone()
                    report("read", record.value, record)
                except KafkaError as error:
                    write(f"failed {error!r}")

    async def send(partition: int, value: bytes) -> None:
        try:
            report("acked", value, await producer.send_and_wait(TOPIC, value, partition=partition))
        except KafkaError as error:
            write(f"unsent {error!r}")

    async with AIOKafkaProducer(bootstrap_servers=BOOTSTRAP) as producer, asyncio.TaskGroup() as tasks:
        tasks.create_task(consume())
        for number in itertools.count():
            for partition in range(PARTITIONS):
                tasks.create_task(send(partition, f"{number} {now()}".encode()))
            await asyncio.sleep(INTERVAL)


if LIBRARY == "aiokafka":
    asyncio.run(run_aiokafka())
else:
    run_kafka_python()
