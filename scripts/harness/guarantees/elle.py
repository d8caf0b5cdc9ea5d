"""The history in the form that Elle's checker list-append reads (Kingsbury and Alvaro, VLDB 2021).

Each transaction appends its number to its origin's rows of the table `tx`, which are cut into short lists. With one
writer for each list, Marmot's guarantees are what Elle calls a consistent view (Adya's PL-2+).
"""
LENGTH = 16


def key(origin, n):
    return origin * 10**6 + n // LENGTH


def read(db, newest):
    """Of each origin, the list that has its newest transaction, and the one that gets the next."""
    return [[key(origin, first), [n for (n,) in db.execute(
        "SELECT n FROM tx WHERE origin=? AND n>=? AND n<? ORDER BY n", (origin, first, first + LENGTH))]]
            for origin, last in newest.items() for first in sorted({n - n % LENGTH for n in (last, last + 1)})]


def write(path, history, lines):
    """lines: of the journals of writers and readers. Transactions that were not committed are left out: the next one
    has their number."""
    committed = {tx.uid for tx in history.transactions}
    taken = [line for line in lines if line["t"] == "snapshot" or (line["t"] == "tx" and line["uid"] in committed)]
    with open(path, "w", encoding="utf-8") as out:
        for index, line in enumerate(sorted(taken, key=lambda line: line["begin"])):
            writes = [f"[:append {key(line['o'], line['n'])} {line['n']}]"] if line["t"] == "tx" else []
            process = 2 * line["o"] if writes else 2 * line["node"] + 1
            asked = [f"[:r {name} nil]" for name, _ in line["lists"]]
            found = [f"[:r {name} [{' '.join(map(str, numbers))}]]" for name, numbers in line["lists"]]
            for step, (kind, reads) in enumerate((("invoke", asked), ("ok", found))):
                out.write(f"{{:index {2 * index + step}, :type :{kind}, :f :txn, :process {process},"
                          f" :value [{' '.join(reads + writes)}]}}\n")
