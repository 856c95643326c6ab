"""One member of a group, until standard input ends: confluent_member.py NAME topic=… [any librdkafka setting]

A topic that starts with ^ is a regular expression. The events on standard output are those of ../../cluster/judge_test.go.
"""

import os
import select
import sys

from confluent_kafka import Consumer, KafkaException, TopicPartition

import lines

NAME = sys.argv[1]
BATCH = 30


def tell(event, *words):
    """One write for each line: other processes share the pipe."""
    os.write(1, (" ".join(map(str, (event, NAME, *words))) + "\n").encode())


class Member:
    def __init__(self, topic, **settings):
        self.uncommitted = {}
        self.consumer = Consumer({"client.id": NAME, "enable.auto.commit": False, "auto.offset.reset": "earliest", **settings})
        self.consumer.subscribe([topic], on_assign=self.assigned, on_revoke=self.revoked, on_lost=self.lost)

    def run(self):
        while not select.select([sys.stdin], [], [], 0)[0]:
            self.read()
            self.commit()
        self.consumer.close()
        tell("closed")

    def read(self):
        # Not consume(): it returns records of partitions that were revoked during the call.
        for count in range(BATCH):
            message = self.consumer.poll(0 if count else 0.1)
            if message is None:
                return
            if message.error():
                tell("failed" if message.error().fatal() else "refused", message.error().name())
                return
            tell("record", message.partition(), message.offset(), message.topic())
            self.uncommitted[message.topic(), message.partition()] = message.offset() + 1

    def commit(self):
        offsets = [TopicPartition(topic, partition, offset) for (topic, partition), offset in self.uncommitted.items()]
        if not offsets:
            return
        for p in offsets:
            tell("committing", p.partition, p.offset, p.topic)
        try:
            results = self.consumer.commit(offsets=offsets, asynchronous=False)
        except KafkaException as error:
            tell("refused", error.args[0].name())
            return
        for p in results:
            if p.error is None:
                tell("committed", p.partition, p.offset, p.topic)
                del self.uncommitted[p.topic, p.partition]

    def assigned(self, _consumer, partitions):
        for p in partitions:
            tell("assigned", p.partition, p.topic)

    def revoked(self, _consumer, partitions):
        self.commit()
        self.release("revoked", partitions)

    def lost(self, _consumer, partitions):
        self.release("lost", partitions)

    def release(self, event, partitions):
        for p in partitions:
            tell(event, p.partition, p.topic)
            self.uncommitted.pop((p.topic, p.partition), None)


Member(**lines.arguments()).run()
