"""The dev cluster with the ports, files and processes of Windows."""

import json
import os
import signal
import socket
import struct
import sys
import time
from pathlib import Path

import pytest
from ledger import Ledger
from programs import cluster_dirs, item, kr, press_ctrl_c, read_until, started, wait_until


def up(options):
    return {"bootstrap.servers": item(f"dev up -d {options}")["bootstrap_servers"]}


def ports(config):
    return [int(address.split(":")[1]) for address in config["bootstrap.servers"].split(",")]


def test_two_clusters_share_no_port_even_that_of_a_killed_node():
    first = ports(up("--name first"))
    with socket.create_connection(("127.0.0.1", first[1])):
        kr("dev kill 2 --name first")
        assert not set(first) & set(ports(up("--name second")))
        for port in first[:2]:
            assert f"port {port} is in use" in kr(f"dev up -d -n 1 --name third --port {port}", code=1)
        kr("dev start 2 --name first --wait")


def test_topic_is_deleted_beside_a_stalled_consumer_and_a_virus_scanner():
    [port] = ports(up("-n 1 --topic big:1"))
    kr("produce big", input="".join(os.urandom(5000).hex() + "\n" for _ in range(2500)))
    partition = cluster_dirs()[0] / "node-1/big-0"

    with socket.create_connection(("127.0.0.1", port)) as consumer:
        # Version 4 of Fetch asks for all of the partition.
        header = struct.pack(">hhih", 1, 4, 1, 0)
        body = struct.pack(">iiiib", -1, 100, 1, 1 << 26, 0) + struct.pack(">ih3siiqi", 1, 3, b"big", 1, 0, 0, 1 << 26)
        consumer.sendall(struct.pack(">i", len(header + body)) + header + body)
        assert struct.unpack(">i", consumer.recv(4))[0] > 10_000_000
        with next(partition.glob("*.log")).open("rb") as scanner, started("kr", "topic", "delete", "big", "--yes") as deletion:
            time.sleep(2)
            scanner.close()
            assert deletion.wait() == 0
        wait_until(lambda: not partition.exists())

    kr("topic create big")
    kr("produce big", input="new\n")
    assert kr("consume big") == "new\n"


def test_killed_cluster_keeps_its_records():
    ledger = Ledger(up("--topic orders:1"), "orders")
    for _ in range(2):
        ledger.write()
        os.kill(json.loads((cluster_dirs()[0] / "cluster.json").read_bytes())["pid"], signal.SIGTERM)
        wait_until(lambda: not item("dev env")["running"])
        up("")
    ledger.write()
    ledger.check()


def test_snapshot_keeps_topics_with_reserved_and_long_names():
    topics = ["aux.events", "con", "x" * 249]
    up("-n 1")
    for topic in topics:
        kr("topic create", topic)
        kr("produce", topic, input="kept\n")
    for _ in range(2):
        kr("dev snapshot save seed --yes")
    kr("topic delete --yes", *topics)
    kr("dev snapshot restore seed --yes")

    assert [kr("consume", topic) for topic in topics] == ["kept\n"] * 3
    assert "Windows reserves" in kr("dev snapshot save nul", code=2)
    assert "Windows reserves" in kr("dev up -d --name con", code=2)
    kr("dev snapshot delete seed --yes")


def test_compaction_replaces_segments_that_are_being_read():
    up("-n 1 --set log.cleaner.backoff.ms=100")
    configs = ["cleanup.policy=compact", "segment.ms=1", "min.cleanable.dirty.ratio=0"]
    kr("topic create table", *[f"--config-entry={config}" for config in configs])
    for value in range(5):
        kr("produce table -K =", input=f"key={value}\n")
    wait_until(lambda: kr("consume table").split() in (["3", "4"], ["4"]))


@pytest.mark.parametrize("mode", ["mtls", "scram", "oauth"])
def test_run_finds_a_batch_file_and_deletes_its_secured_cluster(mode):
    Path("build.cmd").write_text("@kr topic create orders\n@if not errorlevel 1 exit 7\n")
    kr(f"dev run -n 1 --secure {mode} -- ./build", code=7)
    assert cluster_dirs() == []


def test_command_of_a_run_holds_no_port_of_a_killed_node():
    kr("dev run -- cmd /c", "kr dev kill 2 && kr dev start 2 --wait")


def test_killed_run_takes_its_command_along():
    with started("kr", "dev", "run", "--", sys.executable, "-uc", "import time; print('testing'); time.sleep(600)") as run:
        read_until(run, "testing")
        run.kill()
        # The output ends with the last process.
        run.communicate(timeout=60)
    kr("dev run -n 1 -- kr broker list")
    assert cluster_dirs() == []


def test_ctrl_c_ends_a_trace_a_consumer_and_the_cluster():
    with started("kr", "dev", "up", "--ephemeral", "--topic", "orders:1") as cluster:
        read_until(cluster, "bootstrap")
        with started("kr", "dev", "trace", "--from", "kr", "--api", "Produce") as trace:
            read_until(trace, "tracing")
            kr("produce orders", input="first\n")
            press_ctrl_c(trace)
            assert "Produce" in trace.stdout.read()
        with started("kr", "consume", "orders", "-F", "--offset", "start", "--group", "billing", "--commit") as consumer:
            read_until(consumer, "first")
            press_ctrl_c(consumer)
        assert "orders,0,1" in kr("offset export billing")
        assert press_ctrl_c(cluster) == 0
    assert cluster_dirs() == []
