"""Waiting in real time, canceling a skip, signals, forks, and faults that never fired."""

import asyncio
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import Consumer, Producer
from kafka_terrarium import TerrariumError, UnfiredFaultWarning, start_kafka

unix = pytest.mark.skipif(sys.platform == "win32", reason="it needs Unix signals or fork")


def run(program):
    """Returns a program's output, once every process that inherited its stdout has exited."""
    header = "import os, signal, subprocess, sys, time; from kafka_terrarium import *\n"
    command = [sys.executable, "-u", "-c", header + program]
    return subprocess.run(
        command, stdout=subprocess.PIPE, text=True, timeout=120, start_new_session=True, check=False
    ).stdout


def test_acked_says_that_a_producer_may_have_timed_out(kafka, capsys):
    config = {"bootstrap.servers": kafka.bootstrap_servers, "client.id": "shop", "message.timeout.ms": 5000}
    producer, errors = Producer(config), []
    kafka.command("delay next Produce 2m")
    producer.produce("orders", "tea", on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(60) == 0
    assert errors[0] is not None
    kafka.advance("2m")
    for _ in range(2):
        kafka.wait_until("acked(shop) = 1")
    note = "Client shop may have timed out on up to 1 record"
    assert capsys.readouterr().err.count(note) == 1
    with pytest.raises(TerrariumError, match=note):
        kafka.command("expect acked(shop) = 0")


def test_wait_until_lets_a_real_producer_work(kafka):
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, "client.id": "shop", "linger.ms": 200})
    producer.produce("orders", "tea")
    kafka.wait_until("acked(shop) = 1")
    with pytest.raises(TerrariumError, match=r"waited 50ms .* acked\(shop\) is 1"):
        kafka.wait_until("acked(shop) = 2", timeout=0.05)
    assert producer.flush(30) == 0


@pytest.mark.kafka(topics={"orders": {}})
def test_async_waits_let_a_consumer_run_on_the_same_event_loop(kafka):
    config = {"bootstrap.servers": kafka.bootstrap_servers, "group.id": "billing", "auto.offset.reset": "earliest"}
    consumer = Consumer(config)

    async def consume():
        consumer.subscribe(["orders"])
        while True:
            if consumer.poll(0):
                consumer.commit(asynchronous=False)
            await asyncio.sleep(0.01)

    async def check():
        task = asyncio.create_task(consume())
        await kafka.wait_until_async("state(billing) = Stable and members(billing) = 1")
        kafka.produce("orders", ["tea"])
        await kafka.wait_for_group_async("billing")
        assert kafka.command("show committed(billing, orders-0)").value == 1
        with pytest.raises(TerrariumError, match=r"members\(billing\) is 1"):
            await kafka.wait_until_async("members(billing) = 2", timeout=0.05)
        with pytest.raises(TerrariumError, match="group `shipping` didn't catch up"):
            await kafka.wait_for_group_async("shipping", timeout=0.05)
        task.cancel()

    asyncio.run(check())
    consumer.close()


@unix
def test_a_timeout_cancels_a_long_skip(kafka):
    def time_out(*_):
        raise TimeoutError

    previous = signal.signal(signal.SIGALRM, time_out)
    signal.setitimer(signal.ITIMER_REAL, 0.5)
    with pytest.raises(TimeoutError):
        kafka.advance("365d")
    signal.signal(signal.SIGALRM, previous)
    kafka.command("expect time() < 1d")


def test_a_stop_cancels_a_long_skip(kafka):
    with ThreadPoolExecutor() as pool:
        skip = pool.submit(kafka.advance, "365d")
        time.sleep(0.3)
        assert kafka.stop().ok
        assert isinstance(skip.exception(), TerrariumError)


@unix
def test_a_dead_parent_cancels_a_long_skip(terrarium):
    output = run(f"""
command = [{terrarium!r}, "gateway", "--listen", "127.0.0.1:0", "--until-eof", "--quiet"]
gateway = subprocess.Popen(command, bufsize=0, stdin=subprocess.PIPE, stderr=subprocess.PIPE)
gateway.stdin.write(b"expect 1 = 2\\nrun 365d\\n")
gateway.stderr.readline()
os.kill(os.getpid(), signal.SIGKILL)
""")
    assert '{"stopped":' in output


@unix
def test_the_cluster_survives_ctrl_c_and_works_in_a_fork():
    output = run("""
signal.signal(signal.SIGINT, lambda *_: None)
with start_kafka(brokers=1) as kafka:
    os.killpg(os.getpid(), signal.SIGINT)
    time.sleep(0.3)
    if os.fork() == 0:
        print(kafka.command("show state(broker 1)").value)
        os._exit(0)
    os.wait()
    print(kafka.stop().ok)
""")
    assert output.split() == ["running", "True"]


def test_a_fault_that_never_fired_is_reported(kafka):
    kafka.command("drop next Produce --client typo")
    with pytest.warns(UnfiredFaultWarning, match="--client typo` never fired"):
        assert kafka.stop().unfired_faults == ["drop next Produce --client typo"]


def test_an_unknown_option_is_named():
    with pytest.raises(TerrariumError, match="broker"):
        start_kafka(broker=3)
