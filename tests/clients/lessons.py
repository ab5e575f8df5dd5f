"""Runs the client code in the lessons' "In real Kafka" boxes, each block against a fresh gateway.

Usage: lessons.py TERRARIUM [LANGUAGE...]

TERRARIUM is the binary, and the languages default to all three. Python blocks run in this interpreter, which needs
confluent-kafka. Java blocks need the jars in KAFKA_JARS, and Node.js blocks need the node_modules folder in KAFKAJS.
"""

import argparse
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

LESSONS = Path(__file__).resolve().parents[2] / "www" / "lessons"

# The address in the lessons. Each run replaces it with the address of its own gateway.
ADDRESS = "localhost:9092"

# A block should finish within 15 seconds. The rest is for compiling it, and for busy machines.
TIMEOUT_SECONDS = 60

# How long a block with a shutdown hook runs before it's stopped.
RUNNING_SECONDS = 20

# What a block can rely on, besides its lesson's topics: three brokers with default settings, and records in `orders`.
CLUSTER = """\
cluster --brokers 3
kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 3
producer checkout --topic orders
send checkout key=alice value=tea
send checkout key=bob value=milk
send checkout key=carol value=bread
send checkout key=alice value=jam
run until acked(checkout) = 4 within 10s
"""

# A Java block is either a whole program, or the body of `main` with these packages imported.
JAVA_PACKAGES = [
    "java.time",
    "java.util",
    "org.apache.kafka.clients.admin",
    "org.apache.kafka.clients.consumer",
    "org.apache.kafka.clients.producer",
    "org.apache.kafka.common",
    "org.apache.kafka.common.errors",
    "org.apache.kafka.common.serialization",
]


class Block(NamedTuple):
    location: str
    language: str
    code: str
    # The commands of its lesson's shell sample that create topics and write to them.
    setup: str


class Failure(Exception):
    """A block or its gateway failed."""


def prepare_java(code: str, folder: Path) -> list[str]:
    imports = "".join(f"import {package}.*; " for package in JAVA_PACKAGES)
    # The header shares the block's first line, so the line numbers in errors match the block.
    header = f"{imports}public class Block {{ public static void main(String[] args) throws Exception {{ "
    program = code if "static void main" in code else f"{header}{code}}} }}\n"
    (folder / "Block.java").write_text(program, encoding="utf-8")
    jars = Path(os.environ["KAFKA_JARS"]).resolve() / "*"
    return ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", str(jars), "Block.java"]


def prepare_python(code: str, folder: Path) -> list[str]:
    (folder / "block.py").write_text(code, encoding="utf-8")
    return [sys.executable, "-u", "block.py"]


def prepare_node(code: str, folder: Path) -> list[str]:
    (folder / "block.mjs").write_text(code, encoding="utf-8")
    # ES modules ignore NODE_PATH, so the package has to be next to the file.
    shutil.copytree(Path(os.environ["KAFKAJS"]) / "node_modules", folder / "node_modules")
    return ["node", "block.mjs"]


# Each function writes a block to a folder, and returns the command that runs it there.
LANGUAGES = {"java": prepare_java, "python": prepare_python, "node": prepare_node}

BLOCK = re.compile(
    rf"^[ \t]*real +(?P<language>{'|'.join(LANGUAGES)}) +<<(?P<end>\S+)\s*?\n(?P<code>.*?)^[ \t]*(?P=end)[ \t]*$",
    re.MULTILINE | re.DOTALL,
)

SETUP = re.compile(
    r"^(?:kafka-topics\.sh .*--create|(?:echo|printf) .*\| kafka-console-producer\.sh).*\n", re.MULTILINE
)


def find_setup(lesson: str) -> str:
    sample = re.search(r"^real sh <<END\n(.*?)^END$", lesson, re.MULTILINE | re.DOTALL)
    commands = SETUP.findall(sample[1].replace("\\\n", "")) if sample else []
    # Without an address, a simulated tool connects to its own cluster.
    return "".join(commands).replace(f"--bootstrap-server {ADDRESS}", "")


def find_blocks() -> Iterator[Block]:
    for path in sorted(LESSONS.glob("*.lesson")):
        text = path.read_text(encoding="utf-8")
        for match in BLOCK.finditer(text):
            line = text.count("\n", 0, match.start()) + 1
            yield Block(f"{path.name}:{line}", match["language"], match["code"], find_setup(text))


@contextlib.contextmanager
def gateway(terrarium: Path, folder: Path, setup: str) -> Iterator[str]:
    """Starts a gateway on free ports and yields the first broker's address."""
    script, log = folder / "cluster.terra", folder / "gateway.log"
    script.write_text(CLUSTER + setup, encoding="utf-8")
    # With `--until-eof`, the gateway stops even if this process is killed.
    command = [str(terrarium), "gateway", str(script), "--listen", "127.0.0.1:0", "--until-eof"]
    with log.open("wb") as errors:
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True)
    try:
        first_line = process.stdout.readline()
        if not first_line.startswith('{"ready"'):
            raise Failure(f"cannot start the gateway:\n{first_line}{log.read_text(encoding='utf-8')}")
        yield json.loads(first_line)["ready"]["bootstrap"].split(",")[0]
    finally:
        try:
            process.communicate(timeout=TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
    if process.returncode != 0:
        raise Failure(f"the gateway exited with status {process.returncode}:\n{log.read_text(encoding='utf-8')}")


def run(block: Block, terrarium: Path) -> str:
    """Returns the block's standard output."""
    if ADDRESS not in block.code:
        raise Failure(f"expected the block to connect to {ADDRESS}")
    with tempfile.TemporaryDirectory() as name, gateway(terrarium, Path(name), block.setup) as address:
        command = LANGUAGES[block.language](block.code.replace(ADDRESS, address), Path(name))
        if "addShutdownHook" in block.code:
            return run_and_stop(command, name)
        try:
            result = subprocess.run(
                command, check=False, cwd=name, stdin=subprocess.DEVNULL, capture_output=True, timeout=TIMEOUT_SECONDS
            )
        except subprocess.TimeoutExpired as timeout:
            output = decode(timeout.stdout) + decode(timeout.stderr)
            raise Failure(f"the block was still running after {TIMEOUT_SECONDS} s:\n{output}") from None
        if result.returncode != 0:
            output = decode(result.stdout) + decode(result.stderr)
            raise Failure(f"the block exited with status {result.returncode}:\n{output}")
        return decode(result.stdout)


def run_and_stop(command: list[str], folder: str) -> str:
    """Runs a program that doesn't exit on its own. It has to print something, and then exit on SIGTERM."""
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    with subprocess.Popen(command, cwd=folder, **pipes) as process:
        time.sleep(RUNNING_SECONDS)
        was_running = process.poll() is None
        process.terminate()
        try:
            stdout, stderr = process.communicate(timeout=TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            process.kill()
            raise Failure(f"the block was still running {TIMEOUT_SECONDS} s after SIGTERM") from None
    if not was_running or not stdout:
        raise Failure(f"expected the block to print its records and keep running:\n{decode(stdout)}{decode(stderr)}")
    return decode(stdout)


def decode(output: bytes | None) -> str:
    return (output or b"").decode(errors="replace")


def main() -> None:
    parser = argparse.ArgumentParser(description="Runs the lessons' client code against the gateway.")
    parser.add_argument("terrarium", type=Path, help="the terrarium binary")
    parser.add_argument("languages", nargs="*", default=list(LANGUAGES), help="java, python, or node (default: all)")
    arguments = parser.parse_args()
    for language in arguments.languages:
        if language not in LANGUAGES:
            parser.error(f"unknown language `{language}`: expected one of {', '.join(LANGUAGES)}")
    blocks = [block for block in find_blocks() if block.language in arguments.languages]
    if not blocks:
        sys.exit(f"cannot find any {' or '.join(arguments.languages)} blocks in {LESSONS}")
    failed = []
    for block in blocks:
        start = time.monotonic()
        try:
            status, output = "ok", run(block, arguments.terrarium)
        except Failure as failure:
            status, output = "FAILED", str(failure)
            failed.append(block.location)
        print(f"   {block.location} ({block.language}): {status}, {time.monotonic() - start:.1f} s")
        print("".join(f"      {line}\n" for line in output.splitlines()), end="", flush=True)
    if failed:
        sys.exit(f"{len(failed)} of {len(blocks)} blocks failed: {', '.join(failed)}")
    print(f"   {len(blocks)} blocks passed")


if __name__ == "__main__":
    main()
