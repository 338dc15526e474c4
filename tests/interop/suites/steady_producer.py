"""Producer that writes to the topic `events` as the user `shop` while a cluster changes."""

import contextlib
import subprocess
import threading

# Seconds between two records.
PRODUCE_EVERY = 0.2


@contextlib.contextmanager
def producing(test, cluster):
    """Writes numbers until the block ends, and checks that the topic has each of them once, in order."""
    command = cluster.command("produce", "events", "--timeout", "5m", user="shop")
    producer = subprocess.Popen(command, env=cluster.env, stdin=subprocess.PIPE, bufsize=0)
    numbers, has_ended = [], threading.Event()

    def write():
        while not has_ended.wait(PRODUCE_EVERY):
            numbers.append(str(len(numbers)))
            producer.stdin.write(f"{numbers[-1]}\n".encode())

    writer = threading.Thread(target=write)
    writer.start()
    with producer:
        test.addCleanup(producer.kill)
        try:
            yield
        except BaseException:
            producer.kill()
            raise
        finally:
            has_ended.set()
            writer.join()
    test.assertEqual(0, producer.returncode)
    test.assertEqual(numbers, cluster.admin("consume", "events").stdout.decode().split())
