"""Records exchanged between `kr` and Apache's clients, transactions, and internal topics."""

import json
import subprocess

import tool_output
from records import CODECS, difference, lines
from waiting import until

COUNT = 300


class RecordTests:
    """Tests of a cluster; see `AdminSuite`."""

    def properties(self, name, *lines):
        """A file of properties for a console client."""
        path = self.cluster.home / name
        path.write_text("".join(f"{line}\n" for line in lines))
        return path

    def test_copy_translates_offsets_and_resend_repeats_a_record(self):
        self.create("original", 1, 3)
        self.fill("original", range(10))
        self.kr("group", "create", "copied", "-t", "original", "--to", "6", "--yes")
        copied = self.item("copy", "original", "--as", "duplicate", "--offset", "4", "-g", "copied", "--verify")
        self.assertEqual((6, [2]), (copied["verified"], [offset["target"] for offset in copied["offsets"]]))
        self.settle("duplicate")
        self.kr("resend", "duplicate", "--record", "0:1", "--yes")
        self.assertEqual(b"4 5 6 7 8 9 5".split(), self.kr("consume", "duplicate").stdout.split())

    def test_generated_records_are_measured_and_analyzed(self):
        self.create("generated", 2, 3)
        rows = self.items("perf", "-t", "generated", "-n", COUNT, "--size", 100, "--key", "hot", "--yes")
        self.assertEqual({"write": COUNT, "end-to-end": COUNT, "read": COUNT}, {row["measure"]: row["records"] for row in rows})

        analysis = self.item("topic", "analyze", "generated")
        self.assertEqual([0, COUNT], sorted(row["offsets"] for row in analysis["partitions"]))
        self.assertEqual([("hot", COUNT)], [(row["key"], row["records"]) for row in analysis["keys"]])
        self.assertEqual(100, analysis["sizes"]["value_bytes"]["max"])

    def test_temporary_topic_of_a_measurement_is_removed(self):
        topic = self.items("perf", "-n", COUNT, "--yes")[0]["topic"]
        until(f"{topic} is gone", lambda: topic not in [row["name"] for row in self.items("topic", "list")])

    def test_records_to_and_from_console_clients(self):
        self.create("console", 3, 3)
        written = []
        reader = self.properties("reader", "parse.key=true", "key.separator=\\t")
        printer = self.properties("printer", "print.key=true", "key.separator=\\t")
        for number, codec in enumerate(CODECS):
            records = lines("admin", codec, COUNT)
            path = self.cluster.home / f"console-{codec}.in"
            path.write_bytes(b"".join(line + b"\n" for line in records))
            if number % 2:
                self.tool(
                    "kafka-console-producer",
                    "--topic console --compression-codec",
                    codec,
                    ["--reader-config", reader],
                    stdin=path,
                )
            else:
                self.kr("produce", "console", "-K", "\t", "-z", codec, stdin=path.read_bytes())
            written += records
        ours = self.kr("consume", "console", "-f", "%k\t%v\n").stdout.split(b"\n")[:-1]
        self.assertEqual("", difference(written, ours))
        words = f"--topic console --from-beginning --timeout-ms 20000 --max-messages {len(written)}"
        theirs = self.tool("kafka-console-consumer", words, ["--formatter-config", printer]).encode().split(b"\n")[:-1]
        self.assertEqual("", difference(written, theirs))
        # Both producers chose the same partition for each key.
        keys = [json.loads(line) for line in self.kr("consume", "console", "-J").stdout.splitlines()]
        partition = {row["key"]: row["partition"] for row in keys}
        sample = sorted(partition)[::100]
        rows = self.items("key", "partition", *sample, "-t", "console")
        self.assertEqual({key: partition[key] for key in sample}, {row["key"]: row["partition"] for row in rows})

    def test_json_lines_round_trip(self):
        self.create("origin", 2, 3, "-C", "retention.ms=-1")
        self.create("copy", 2, 3, "-C", "retention.ms=-1")
        self.fill("origin", ["plain", "ümläut", ""], "-H", "a=1", "-H", "a=2", "-k", "key")
        self.kr("produce", "origin", "-p", 1, "--file-per-record", stdin=bytes(range(256)))
        self.kr("produce", "origin", "-Z", "-K", ":", "-T", "1700000000000", stdin=b"tombstone:\n")
        exported = self.kr("consume", "origin", "-J").stdout
        self.assertEqual(5, exported.count(b"\n"))
        self.kr("produce", "copy", "-J", stdin=exported.replace(b'"topic":"origin"', b'"topic":"copy"'))
        copied = self.kr("consume", "copy", "-J").stdout.replace(b'"topic":"copy"', b'"topic":"origin"')
        self.assertEqual(sorted(exported.splitlines()), sorted(copied.splitlines()))
        last = self.kr("tail", "origin", "--tail", 2, "-n", 2, "-J").stdout
        self.assertEqual(2, last.count(b"\n"))

    def their_transactions(self):
        rows = tool_output.rows(self.tool("kafka-transactions", "list"), "TransactionalId")
        return {row["transactionalid"]: (int(row["producerid"]), row["transactionstate"]) for row in rows}

    def our_transactions(self):
        return {row["transactional_id"]: (row["producer_id"], row["state"]) for row in self.items("txn", "list")}

    def test_transactions(self):
        self.create("booked", 1, 3)
        self.kr("produce", "booked", "--transactional-id", "done", stdin=b"a\nb\n")
        if not self.has("transactions", "txn", "list"):
            for words in (("describe", "done"), ("terminate", "done", "--yes")):
                self.refused(1, self.lacks["transactions"], "txn", *words)
            self.assertEqual([], self.items("txn", "hung"))
            self.refused(1, "booked-0", "txn", "abort", "booked-0", "--start-offset", 0, "--yes")
            self.kr("decode", "__transaction_state", "-J")
            return
        in_state = lambda name, state: lambda seen: name in seen and seen[name][1] == state
        self.agree(self.their_transactions, self.our_transactions, fits=in_state("done", "CompleteCommit"))
        with self.background(
            "produce", "booked", "--transactional-id", "open", out=self.cluster.home / "open.out", stdin=subprocess.PIPE
        ) as producer:
            producer.process.stdin.write(b"never\n" * 20000)
            producer.process.stdin.flush()
            # The log already has two records and their marker. Wait for all new records, because any written after the
            # forced abort would be committed.
            ends = lambda: sum(row["offset"] for row in self.items("offset", "list", "booked"))
            until("its records are written", lambda: producer.running() and ends() == 20003, 20)
            self.agree(self.their_transactions, self.our_transactions, fits=in_state("open", "Ongoing"))
            ours = self.item("txn", "describe", "open")
            theirs = tool_output.rows(self.tool("kafka-transactions", "describe", "--transactional-id open"), "CoordinatorId")[
                0
            ]
            self.assertEqual(
                (theirs["producerid"], theirs["transactionstate"]), (str(ours["producer_id"]), ours["state"])
            )
            self.assertEqual(["booked-0"], ours["partitions"])
            self.assertEqual(
                ["open"], [row["transactional_id"] for row in self.items("txn", "list", "--state", "Ongoing")]
            )
            active = [
                row for row in self.items("topic", "producers", "booked") if row["transaction_start_offset"] is not None
            ]
            words = "--topic booked --partition 0"
            theirs = tool_output.rows(self.tool("kafka-transactions", "describe-producers", words), "ProducerId")
            theirs = {(int(row["producerid"]), row["currenttransactionstartoffset"]) for row in theirs}
            self.assertIn((active[0]["producer_id"], str(active[0]["transaction_start_offset"])), theirs)
            self.assertEqual(len(theirs), len(self.items("topic", "producers", "booked")))
            self.assertEqual(b"a\nb\n", self.kr("consume", "booked").stdout)
            stable = self.item("offset", "list", "booked", "--at", "stable")["offset"]
            self.assertEqual(active[0]["transaction_start_offset"], stable)
            self.assertEqual([], self.items("txn", "hung"))
            self.refused(6, "(?i)coordinator|alive|--yes", "txn", "abort", "booked-0", "--start-offset", stable)
            self.kr("txn", "abort", "booked-0", "--start-offset", stable, "--unsafe=live-transaction", "--yes")
            until(
                "nothing is open",
                lambda: self.item("offset", "list", "booked", "--at", "stable")["offset"] > stable,
                20,
            )
            # The coordinator still considers the transaction open, and the producer is still running.
            self.kr("txn", "terminate", "open", "--yes")
            self.agree(self.their_transactions, self.our_transactions, fits=in_state("open", "Empty"))
            producer.process.stdin.close()
            self.assertNotEqual(0, producer.process.wait(30), "the producer was fenced")
        self.assertEqual(b"a\nb\n", self.kr("consume", "booked").stdout)
        decoded = self.kr("decode", "__transaction_state", "-J").stdout
        self.assertIn(b'"done"', decoded)

    def test_topics_internal_to_kafka_are_decoded(self):
        self.create("kept", 1, 3)
        self.kr("group", "create", "keepers", "-t", "kept", "--to", "earliest")
        if self.has("decode", "decode", "__consumer_offsets"):
            self.assertIn(b"keepers", self.kr("decode", "__consumer_offsets", "-J").stdout)
