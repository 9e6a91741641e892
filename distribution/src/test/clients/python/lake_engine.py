"""Reads the tables of a lake with PyIceberg or Spark, for the tests in io.openwit.storage.lake.engines.

    lake_engine.py RECIPE

RECIPE has the lines of docs/sql.md#other-engines that define `spark`, `catalog` or `load`. Each line of the standard input
is a request. Its answer is some lines and then an empty one.

    rows TABLE              the rows as JSON, as parquet_rows.py prints them; event_time is in microseconds
    scan TABLE CONDITION    the number of planned files, and the number of rows
    load TABLE              load.seq of each row
    sql STATEMENT           the rows of its result; only Spark
"""

import json
import os
import sys


class PyIceberg:
    def __init__(self, load):
        self.table = load

    def rows(self, table):
        import parquet_rows

        rows = self.table(table).scan().to_arrow()
        for name, kind in ("event_time", "int64"), ("batch_day", "string"):
            rows = rows.set_column(rows.column_names.index(name), name, rows[name].cast(kind))
        for batch in rows.to_batches():
            for row in zip(*map(parquet_rows.values, batch.columns)):
                yield json.dumps(dict(zip(rows.column_names, row)))

    def scan(self, table, condition):
        scan = self.table(table).scan(row_filter=condition)
        return [len(list(scan.plan_files())), scan.to_arrow().num_rows]

    def load(self, table):
        rows = self.table(table).scan(selected_fields=["attributes"]).to_arrow()
        return [dict(attributes)["load.seq"] for attributes in rows["attributes"].to_pylist()]


class Spark:
    def __init__(self, session):
        self.session = session

    def rows(self, table):
        rows = self.session.table(f"openwit.openwit.{table}")
        plain = rows.selectExpr(*(exact(f"`{field.name}`", field.dataType) for field in rows.schema))
        return [json.dumps(value(row, rows.schema)) for row in plain.collect()]

    def scan(self, table, condition):
        rows = self.session.sql(f"select batch_id from openwit.openwit.{table} where {condition}")
        count = len(rows.collect())
        scan = rows._jdf.queryExecution().executedPlan().collectLeaves().head()
        return [scan.metrics().apply("resultDataFiles").value(), count]

    def load(self, table):
        return self.sql(f"select attributes['load.seq'] from openwit.openwit.{table}")

    def sql(self, *words):
        return [" ".join(map(str, row)) for row in self.session.sql(" ".join(words)).collect()]


def exact(column, kind):
    """An expression of Spark whose value reaches Python as it is: a map would lose the order of its entries."""
    match kind.typeName():
        case "map":
            return f"map_entries({column})"
        case "array":
            return f"transform({column}, each -> {exact('each', kind.elementType)})"
        case "struct":
            members = ", ".join(exact(f"{column}.`{field.name}`", field.dataType) for field in kind)
            return f"if({column} is null, null, struct({members}))"
        case "binary":
            return f"lower(hex({column}))"
        case "timestamp":
            return f"unix_micros({column})"
        case "date":
            return f"string({column})"
    return column


def value(found, kind):
    """What `exact` has returned, in JSON's types."""
    match None if found is None else kind.typeName():
        case "map":
            return {key: text for key, text in found}
        case "array":
            return [value(each, kind.elementType) for each in found]
        case "struct":
            return {field.name: value(each, field.dataType) for field, each in zip(kind, found)}
    return found


# The recipe and Spark's JVM print too, so the answers get a descriptor of their own.
answers = os.fdopen(os.dup(1), "w")
os.dup2(2, 1)
defined = {}
with open(sys.argv[1]) as recipe:
    exec(recipe.read(), defined)
if "spark" in defined:
    engine = Spark(defined["spark"])
elif "catalog" in defined:
    engine = PyIceberg(lambda table: defined["catalog"].load_table(f"openwit.{table}"))
else:
    engine = PyIceberg(defined["load"])
for request in sys.stdin:
    verb, *words = request.rstrip("\n").split(" ", 2)
    for line in getattr(engine, verb)(*words):
        print(line, file=answers)
    print(file=answers, flush=True)
