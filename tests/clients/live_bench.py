"""Measures what the live view costs the gateway.

Run `python live_bench.py TERRARIUM` with confluent-kafka installed. Each round runs the same workloads against a
gateway with a viewer connected and against one without `--live`. Linux only, because it reads the gateway's usage from
/proc.
"""

import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from urllib.parse import urlsplit

from confluent_kafka import Producer

ROUNDS = int(os.environ.get("ROUNDS", "9"))
SCRIPT = """cluster --set log.retention.bytes=16777216 --set log.segment.bytes=4194304 \\
  --set log.retention.check.interval.ms=5000
kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 3
"""
# The number of records, and the producer's configs.
WORKLOADS = {
    "batches": (1_000_000, {"linger.ms": 5}),
    "one record per request": (6_000, {"linger.ms": 0, "batch.num.messages": 1}),
}


class Gateway:
    def __init__(self, terrarium, script, is_live):
        command = [terrarium, "gateway", script, "--listen", "127.0.0.1:0", "--until-eof", "--quiet"]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
        self.process = subprocess.Popen(command + ["--live"] * is_live, text=True, **pipes)
        ready = json.loads(self.process.stdout.readline())["ready"]
        self.bootstrap = ready["bootstrap"]
        if is_live:
            threading.Thread(target=view, args=[ready["live"]], daemon=True).start()

    def command(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()
        assert "ok" in json.loads(self.process.stdout.readline())

    def cpu_seconds(self):
        with open(f"/proc/{self.process.pid}/stat") as stat:
            return sum(map(int, stat.read().split()[13:15])) / os.sysconf("SC_CLK_TCK")

    def resident_mb(self):
        with open(f"/proc/{self.process.pid}/statm") as statm:
            return int(statm.read().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1e6

    def end(self):
        self.process.stdin.close()
        assert self.process.wait() == 0


def view(link):
    """Opens the link's WebSocket, and reads updates until it closes."""
    url = urlsplit(link)
    head = [
        f"GET /live?token={url.query.removeprefix('live=')} HTTP/1.1",
        f"Host: {url.netloc}",
        f"Origin: http://{url.netloc}",
        "Connection: Upgrade",
        "Upgrade: websocket",
        "Sec-WebSocket-Version: 13",
        "Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==",
    ]
    with socket.create_connection((url.hostname, url.port)) as connection:
        connection.sendall("\r\n".join([*head, "", ""]).encode())
        assert connection.recv(12) == b"HTTP/1.1 101"
        while connection.recv(1 << 20):
            pass


def write(gateway, records, configs):
    """Returns the records written per second, and the gateway's CPU time per record in microseconds."""
    room = {"queue.buffering.max.messages": 2 * records, "queue.buffering.max.kbytes": 2_000_000}
    producer = Producer({"bootstrap.servers": gateway.bootstrap, "acks": "all", **room, **configs})
    producer.list_topics("orders", timeout=10)
    start, cpu = time.monotonic(), gateway.cpu_seconds()
    for n in range(records):
        producer.produce("orders", b"x" * 100, partition=n % 3)
        if n % 10_000 == 0:
            producer.poll(0)
    assert producer.flush(120) == 0
    return records / (time.monotonic() - start), (gateway.cpu_seconds() - cpu) * 1e6 / records


def main(terrarium, script):
    print("| Workload | Records/s | With the live view | CPU per record | With the live view |\n|---|--:|--:|--:|--:|")
    for name, workload in WORKLOADS.items():
        found = {False: [], True: []}
        for _ in range(ROUNDS):
            for is_live, results in found.items():
                gateway = Gateway(terrarium, script, is_live)
                results.append(write(gateway, *workload))
                gateway.end()
        (rate, cpu), (live_rate, live_cpu) = (map(statistics.median, zip(*it, strict=True)) for it in found.values())
        print(f"| {name} | {rate:,.0f} | {live_rate / rate - 1:+.1%} | {cpu:.1f} µs | {live_cpu / cpu - 1:+.1%} |")
    gateway = Gateway(terrarium, script, True)
    for hour in range(1, 13):
        write(gateway, 500_000, {"linger.ms": 5})
        for _ in range(12):
            gateway.command("run 5m")
            time.sleep(0.15)
        print(f"after {hour} h: {gateway.resident_mb():.0f} MB")
    gateway.end()


with tempfile.NamedTemporaryFile("w", suffix=".terra") as file:
    file.write(SCRIPT)
    file.flush()
    main(sys.argv[1], file.name)
