"""kafka-python 3, which is idempotent by default: kafkapython_idempotent.py produce bootstrap=… topic=…"""

from kafka import KafkaProducer

import lines


def produce(bootstrap, topic):
    producer = KafkaProducer(bootstrap_servers=bootstrap, enable_idempotence=True)
    sent = [producer.send(topic, key=key, value=value, partition=0) for key, value in lines.records()]
    for future in sent:
        future.get(60)
    producer.close()


produce(**lines.arguments())
