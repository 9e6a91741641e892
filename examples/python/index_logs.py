"""Keeps a full-text index of the logs in an OpenWit archive, and searches it.

    index_logs.py update DATA_DIR/archive INDEX_DIR
    index_logs.py search INDEX_DIR TEXT...

Each day is one SQLite file. A changed day gets a new file, because SQLite would keep the words of deleted rows.
"""

# One new row rebuilds its whole day, and the index can be several times as large as the archive.
# After a crash or the exit code 1, run the update again.
#
# The script needs the right to read the data directory; the node can keep running.
# It cannot read a copy of `archive.url`, because the bucket holds packs instead of streams. It verifies no checksums.
# In a search, characters such as `*` and words such as `OR` have no special meaning, and case does not matter.
# Each found row is a line of JSON, and the latest arrival day comes first.
# To feed another search engine, keep the function `read_batches`, and drop the batch ids that you have seen.

import fcntl
import json
import os
import re
import signal
import sqlite3
import sys
from contextlib import closing
from pathlib import Path

import pyarrow as pa
import pyarrow.compute as pc

TABLES = """
    pragma journal_mode = off;
    create virtual table logs using fts5(
        time unindexed, tenant unindexed, service_name unindexed, severity_text unindexed, body);
    create table batches (id text primary key) without rowid;
    create table source (files text);
"""

# The id and the row count in a line of a note. Source: docs/reference/recovery.md#the-archives-files, "Files".
NOTE_LINE = re.compile(rb"([\w.-]+-[0-9a-f]{8}-\d+-\d+) \d+ (\d+) ")


def update(archive, index):
    if "state" not in os.listdir(archive):
        sys.exit(f"{archive} has no file named state; give DATA_DIR/archive of a node that has taken rows")
    index.mkdir(mode=0o700, parents=True, exist_ok=True)
    with open(index / "archive-path", "a+") as owner:
        fcntl.flock(owner, fcntl.LOCK_EX)  # A second update waits here.
        owner.seek(0)
        if not (known := owner.read()):
            print(archive, end="", file=owner, flush=True)
        elif known != str(archive):
            sys.exit(f"{index} is the index of {known}; give each archive its own index")

        for draft in index.glob("day=*.draft"):
            draft.unlink()
        days = {path.name for path in children(archive, "day=*")} | {path.stem for path in index.glob("day=*.sqlite")}
        failed = False
        for day in sorted(days, reverse=True):
            try:
                print(day, update_day(archive / day, index / f"{day}.sqlite"), flush=True)
            except (OSError, sqlite3.Error) as error:
                print(f"{day} keeps its earlier rows; run the update again: {error}", file=sys.stderr)
                failed = True
        sys.exit(1 if failed else 0)


def update_day(day, database):
    files = [file for tenant in children(day, "tenant=*") for file in children(tenant / "signal=logs", "*.arrows")]
    if not files:
        if not database.exists():
            return "has no logs"
        database.unlink()
        return "removed"
    # The sizes are taken before the files are read, so a batch that arrives meanwhile makes the next update rebuild.
    source = json.dumps([(str(file.relative_to(day)), file.stat().st_size, file.stat().st_mtime_ns) for file in files])
    if source == source_of(database):
        return "unchanged"

    draft = database.with_suffix(".draft")
    try:
        with closing(sqlite3.connect(draft)) as db:
            db.executescript(TABLES)
            rows = sum(insert(db, batch_id, batch) for file in files for batch_id, batch in read_batches(file))
            db.execute("insert into source values (?)", [source])
            db.commit()
        draft.replace(database)
    finally:
        draft.unlink(missing_ok=True)
    return f"rebuilt with {rows} rows"


def children(directory, pattern):
    """Unlike glob, this fails on an unreadable directory, which must not count as empty."""
    try:
        return sorted(path for path in directory.iterdir() if path.match(pattern))
    except FileNotFoundError:
        return []


def source_of(database):
    """The files from which a day was built; None if its database is missing or unreadable."""
    try:
        with open_read_only(database) as db:
            return db.execute("select files from source").fetchone()[0]
    except sqlite3.Error:
        return None


def read_batches(file):
    """Yields the id and the rows of each batch, up to the last whole one."""
    # pyarrow's reader of rows skips the notes, so a reader of messages goes through the file beside it.
    with pa.OSFile(str(file)) as for_notes, pa.OSFile(str(file)) as for_rows:
        try:
            reader = pa.ipc.open_stream(for_rows)
            members = []
            for message in pa.ipc.MessageReader.open_stream(for_notes):
                if message.type != "record batch":
                    # Joined batches have a second note with a line for each, which replaces the first note's total.
                    members = NOTE_LINE.findall(message.metadata.to_pybytes()) or members
                    continue
                rows = reader.read_next_batch()
                rows.validate(full=True)
                for batch_id, count in members:
                    yield batch_id.decode(), rows.slice(0, int(count))
                    rows = rows.slice(int(count))
        except (pa.ArrowException, OSError) as error:
            if getattr(error, "errno", None):
                raise  # The disk has failed. pyarrow's errors about the content have no number.
            print(f"{file}: the rest is unfinished or damaged, and is left out: {error}", file=sys.stderr)


def insert(db, batch_id, batch):
    # The node has removed duplicate rows, but a whole batch can be in two files during a merge or after a recovery.
    if not db.execute("insert or ignore into batches values (?)", [batch_id]).rowcount:
        return 0
    columns = [pc.coalesce(batch["time"], batch["observed_time"])]
    columns += [batch[name] for name in ("tenant", "service_name", "severity_text", "body")]
    db.executemany("insert into logs values (?, ?, ?, ?, ?)", zip(*(c.cast(pa.string()).to_pylist() for c in columns)))
    return batch.num_rows


def search(index, texts):
    if not (index / "archive-path").exists():
        sys.exit(f"{index} is not an index; run the update first")
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Lets `head` end the search quietly.
    # Within quotes, FTS5 reads OR, *, : and the like as text.
    query = " ".join('"' + text.replace('"', '""') + '"' for text in texts)
    for database in reversed(children(index, "day=*.sqlite")):
        with open_read_only(database) as db:
            db.row_factory = sqlite3.Row
            for row in db.execute("select * from logs where logs match ? order by time desc", [query]):
                print(json.dumps(dict(row), ensure_ascii=False))


def open_read_only(database):
    return closing(sqlite3.connect(database.as_uri() + "?mode=ro", uri=True))


if __name__ == "__main__":
    try:
        match sys.argv[1:]:
            case ["update", archive_dir, index_dir]:
                update(Path(archive_dir).resolve(), Path(index_dir).resolve())
            case ["search", index_dir, *search_texts] if search_texts:
                search(Path(index_dir).resolve(), search_texts)
            case _:
                sys.exit(__doc__)
    except (OSError, sqlite3.Error) as failure:
        sys.exit(str(failure))
