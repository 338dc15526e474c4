"""Reads ZooKeeper's transaction log, which records every write with its session."""

import pathlib
import shutil
import struct
import zlib
from dataclasses import dataclass

_HEADER = struct.Struct(">iiq")
_ENTRY = struct.Struct(">qi")
_TRANSACTION = struct.Struct(">qiqqi")
_KINDS = {
    1: "create",
    2: "delete",
    5: "set",
    7: "set-acl",
    14: "multi",
    15: "create",
    16: "reconfigure",
    19: "create",
    20: "delete",
    21: "create",
}
_OPEN, _CLOSE, _ERROR = -10, -11, -1


@dataclass(frozen=True)
class Transaction:
    """One entry: `kind` is one of create, delete, set, set-acl, multi, reconfigure; open, close, error."""

    session: int
    zxid: int
    time_ms: int
    kind: str
    body: bytes
    # File that contains the entry, and the position of the next entry.
    path: pathlib.Path
    end: int


def transactions(directory):
    """All entries of a server's `version-2` directory, in order."""
    for path in _files(directory, "log"):
        data = path.read_bytes()
        magic, version, _ = _HEADER.unpack_from(data)
        assert (magic, version) == (0x5A4B4C47, 2), f"{path} is not a transaction log"
        at = _HEADER.size
        while at + _ENTRY.size <= len(data):
            checksum, length = _ENTRY.unpack_from(data, at)
            if length == 0:
                break  # the file is longer than what was written
            body = data[at + _ENTRY.size : at + _ENTRY.size + length]
            assert zlib.adler32(body) == checksum, f"{path} is damaged at byte {at}"
            session, _, zxid, time_ms, kind = _TRANSACTION.unpack_from(body)
            names = _KINDS | {_OPEN: "open", _CLOSE: "close", _ERROR: "error"}
            at += _ENTRY.size + length + 1
            yield Transaction(session, zxid, time_ms, names[kind], body[_TRANSACTION.size :], path, at)


def _files(directory, kind):
    """Returns the log or snapshot files, ordered by the zxid in their names."""
    return sorted(directory.glob(f"{kind}.*"), key=lambda path: int(path.suffix[1:], 16))


def copy_until(data, target, is_last):
    """Copies a server's files up to the first transaction of which `is_last` is true; returns the directory."""
    target_files = target / "version-2"
    target_files.mkdir(parents=True)
    last = next(transaction for transaction in transactions(data / "version-2") if is_last(transaction))
    for path in _files(data / "version-2", "snapshot"):
        if int(path.suffix[1:], 16) <= last.zxid:
            shutil.copy(path, target_files)
    for path in _files(data / "version-2", "log"):
        if path == last.path:
            (target_files / path.name).write_bytes(path.read_bytes()[: last.end])
            break
        shutil.copy(path, target_files)
    return target


def writers(directory):
    """Returns the first write of each session that has one."""
    found = {}
    for transaction in transactions(directory):
        if transaction.kind not in ("open", "close", "error"):
            found.setdefault(transaction.session, f"{transaction.kind} {transaction.body[:80]!r}")
    return found


def sessions(directory):
    """All sessions that were opened."""
    return {transaction.session for transaction in transactions(directory) if transaction.kind == "open"}
