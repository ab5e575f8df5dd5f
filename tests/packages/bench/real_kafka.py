"""Usage: real_kafka.py COUNT

Runs a real cluster until stdin closes, and prints its addresses once `orders` exists. Each node is both a broker and a
controller, and formats its storage first, as a container does.
"""

import os
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from confluent_kafka.admin import AdminClient, NewTopic

JAVA = ["java", "-Xmx1g", "-cp", f"{os.environ['KAFKA_JARS']}/*"]
QUIET = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}


def free_ports(count):
    with ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [listener.getsockname()[1] for listener in listeners]


def wait_for(port, process):
    while True:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        assert process.poll() is None, "a broker exited"
        time.sleep(0.02)


def main(stack, count):
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    ports = free_ports(2 * count)
    brokers, controllers = ports[:count], ports[count:]
    voters = ",".join(f"{node}@127.0.0.1:{port}" for node, port in enumerate(controllers))
    files = [folder / f"{node}.properties" for node in range(count)]
    for node, file in enumerate(files):
        file.write_text(
            f"process.roles=broker,controller\nnode.id={node}\ncontroller.quorum.voters={voters}\n"
            f"listeners=PLAINTEXT://127.0.0.1:{brokers[node]},CONTROLLER://127.0.0.1:{controllers[node]}\n"
            f"controller.listener.names=CONTROLLER\nlog.dirs={folder}/{node}\n"
        )
    formatter = [*JAVA, "kafka.tools.StorageTool", "format", "--cluster-id", "MkU3OEVBNTcwNTJENDM2Qg", "--config"]
    formatting = [subprocess.Popen([*formatter, file], **QUIET) for file in files]
    assert [process.wait() for process in formatting] == [0] * count
    nodes = [stack.enter_context(subprocess.Popen([*JAVA, "kafka.Kafka", file], **QUIET)) for file in files]
    for process in nodes:
        stack.callback(process.kill)
    for port, process in zip(brokers, nodes, strict=True):
        wait_for(port, process)

    bootstrap = ",".join(f"127.0.0.1:{port}" for port in brokers)
    admin = AdminClient({"bootstrap.servers": bootstrap, "log_level": 0})
    while len(admin.list_topics(timeout=60).brokers) < count:
        time.sleep(0.02)
    admin.create_topics([NewTopic("orders", 3, count)])["orders"].result(60)
    print(bootstrap, flush=True)
    sys.stdin.read()


with ExitStack() as stack:
    main(stack, int(sys.argv[1]))
