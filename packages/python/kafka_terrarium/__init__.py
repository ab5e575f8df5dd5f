"""A simulated Apache Kafka cluster for your tests.

    with start_kafka(brokers=3, topics={"orders": {"partitions": 3}}) as kafka:
        producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
        kafka.command("crash leader(orders-0)")
        kafka.advance("15s")

With pytest, use the `kafka` fixture instead.
"""

from ._check import Duration, TerrariumError
from ._cluster import CommandResult, KafkaCluster, Summary, UnfiredFaultWarning, start_kafka
from ._options import Config, TopicOptions
from ._records import NewRecord, RecordPosition, StoredRecord

__all__ = [
    "CommandResult",
    "Config",
    "Duration",
    "KafkaCluster",
    "NewRecord",
    "RecordPosition",
    "StoredRecord",
    "Summary",
    "TerrariumError",
    "TopicOptions",
    "UnfiredFaultWarning",
    "start_kafka",
]
