"""Measures the time from asking for a cluster to its first acknowledged record. `cargo xtask packages --bench` runs it.

Every round is a new process, so nothing is warm except the operating system's file cache. Set KFAKE to the binary built
from kfake.go, and KAFKA_JARS to the directory of Kafka's jars, to include those clusters.
"""

import json
import os
import re
import statistics
import subprocess
import sys

CLIENTS = [["node", "first_record.mjs"], [sys.executable, "-m", "pytest", "-q", "-s", "first_record.py"]]


def measure(client, command):
    """Returns the seconds for one round. `command` starts the cluster, or is None for our own."""
    env = {**os.environ, "CLUSTER": json.dumps(command)}
    output = subprocess.run(client, env=env, stdout=subprocess.PIPE, text=True, check=True).stdout
    return float(re.search(r"seconds: (\S+)", output)[1])


def main():
    clusters = [("Kafka Terrarium, three brokers", None, 11)]
    if "KFAKE" in os.environ:
        clusters.append(("kfake, three brokers without replication", [os.environ["KFAKE"]], 11))
    if "KAFKA_JARS" in os.environ:
        for name, count in [("one broker", "1"), ("three brokers", "3")]:
            clusters.append((f"Apache Kafka, {name}", [sys.executable, "real_kafka.py", count], 3))
    print("| Cluster | Node.js (KafkaJS) | Python (confluent-kafka) |\n|---|---|---|")
    for name, command, rounds in clusters:
        times = [[measure(client, command) for _ in range(rounds)] for client in CLIENTS]
        cells = [f"{statistics.median(it):.2f} s ({min(it):.2f} to {max(it):.2f})" for it in times]
        print(f"| {name} | {' | '.join(cells)} |", flush=True)


main()
