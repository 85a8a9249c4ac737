"""Workloads: lists appended to by check-and-set with request ids, and accounts with a constant
sum."""

import collections

from histories.order import check_rising
from histories.registers import decoded, encoded
from waiting import NotInTime, eventually


class Lists:
    """Each element is appended once, no matter how often the request is retried."""

    def __init__(self, run):
        self.run = run
        self.books = {f"{run.phase}/list{number}": {"made": [], "refused": [], "reads": []}
                      for number in range(2)}

    def start(self):
        for number in range(2):
            self.run.spawn(self.work, number)

    def work(self, number):
        run, rnd = self.run, self.run.random(f"list{number}")
        element = 0
        while not run.stopping.is_set():
            key = rnd.choice(list(self.books))
            reply = run.ask(run.any_server(rnd), "GET",
                            f"/v1/kv/{key}{rnd.choice(('', '?consistent'))}")
            if reply.status in (200, 404):
                row = reply.json()[0] if reply.status == 200 else {"Value": "", "ModifyIndex": 0}
                text = decoded(row["Value"])
                self.books[key]["reads"].append((reply.call, reply.end, text))
                element += 1
                self.append(rnd, key, f"{number}.{element}", text, row["ModifyIndex"])
            run.pause(rnd, 0.15)

    def append(self, rnd, key, element, text, index):
        """Appends an element, retrying until the outcome is known."""
        run, began = self.run, None
        headers = {"X-Conclave-Request-Id": f"{run.seed}-{key}-{element}"}
        for _ in range(12):
            reply = run.ask(run.any_server(rnd), "PUT", f"/v1/kv/{key}?cas={index}",
                            f"{text}{element} ", write=True, timeout=3.0, headers=headers)
            began = began or reply.call
            if reply.status == 200:
                book = self.books[key]["made" if reply.is_true() else "refused"]
                book.append((element, began, reply.end))
                return
            if run.stopping.wait(0.3):
                return

    def final(self, key):
        reply = None

        def is_read():
            nonlocal reply
            reply = self.run.cluster.servers[0].ask("GET", f"/v1/kv/{key}?consistent", timeout=10)
            return reply.status in (200, 404)
        try:
            eventually(is_read, deadline_s=5 * self.run.cluster.patience, pause_s=0.5)
        except NotInTime:
            self.run.violation(f"{key} cannot be read after all was healed: {reply.text()}")
        return decoded(reply.json()[0]["Value"]) if reply.status == 200 else ""

    def check(self, _):
        for key, book in self.books.items():
            text = self.final(key)
            elements = text.split()
            twice = [one for one, count in collections.Counter(elements).items() if count > 1]
            lost = [one for one, _, _ in book["made"] if one not in elements]
            made = [one for one, _, _ in book["refused"] if one in elements]
            for found, what in ((twice, "appended twice"), (lost, "acknowledged and lost"),
                                (made, "answered with false and made")):
                if found:
                    self.run.violation(f"{key}: {what}: {found[:5]} ({len(found)})")
            if any(not text.startswith(read) for _, _, read in book["reads"]):
                self.run.violation(f"{key}: a read shows what is no part of the final list")
            places = [(begin, end, elements.index(one) + 1)
                      for one, begin, end in book["made"] if one in elements]
            lengths = [(begin, end, len(read.split())) for begin, end, read in book["reads"]]
            check_rising(self.run, f"the length of {key}", places + lengths)


class Accounts:
    """Transactions move money between five accounts; every read of all five sees the same sum."""

    COUNT, EACH = 5, 100

    def __init__(self, run):
        self.run = run
        self.reads, self.transfers = [], []

    def key(self, number):
        return f"{self.run.phase}/bank/{number}"

    def start(self):
        opening = [{"KV": {"Verb": "set", "Key": self.key(number),
                           "Value": encoded(f"{self.EACH} 0")}} for number in range(self.COUNT)]
        eventually(lambda: self.open(opening), "the accounts cannot be opened",
                   deadline_s=10 * self.run.cluster.patience, pause_s=0.25)
        for number in range(2):
            self.run.spawn(self.transfer, number)
        self.run.spawn(self.audit)

    def open(self, operations):
        return any(server.ask("PUT", "/v1/txn", operations, timeout=10).status == 200
                   for server in self.run.cluster.servers)

    def transfer(self, number):
        run, rnd = self.run, self.run.random(f"transfer{number}")
        while not run.stopping.is_set():
            keys = [self.key(one) for one in rnd.sample(range(self.COUNT), 2)]
            reply = run.ask(run.any_server(rnd), "PUT", "/v1/txn",
                            [{"KV": {"Verb": "get", "Key": key}} for key in keys])
            if reply.status == 200:
                self.move(rnd, [result["KV"] for result in reply.json()["Results"]])
            run.pause(rnd, 0.15)

    def move(self, rnd, rows):
        run, moved, name = self.run, rnd.randint(1, 20), self.run.next_value()
        amounts = [int(decoded(row["Value"]).split()[0]) for row in rows]
        changed = zip(rows, (amounts[0] - moved, amounts[1] + moved))
        operations = [{"KV": {"Verb": "cas", "Key": row["Key"], "Index": row["ModifyIndex"],
                              "Value": encoded(f"{amount} {name}")}} for row, amount in changed]
        reply = run.ask(run.any_server(rnd), "PUT", "/v1/txn", operations, write=True)
        if reply.status == 200:
            results = [result["KV"] for result in reply.json()["Results"]]
            self.transfers.append((reply.call, reply.end,
                                   {row["Key"]: row["ModifyIndex"] for row in results}))

    def audit(self):
        run, rnd = self.run, self.run.random("audit")
        while not run.stopping.is_set():
            mode = rnd.choice(("", "&consistent", "&stale"))
            reply = run.ask(run.any_server(rnd), "GET",
                            f"/v1/kv/{run.phase}/bank/?recurse{mode}")
            if reply.status == 200:
                self.note(reply, mode)
            run.pause(rnd, 0.1)

    def note(self, reply, mode):
        rows = {row["Key"]: (row["ModifyIndex"], int(decoded(row["Value"]).split()[0]))
                for row in reply.json()}
        self.reads.append((reply.call, reply.end, mode, rows))

    def check(self, _):
        for server in self.run.cluster.servers:
            reply = server.ask("GET", f"/v1/kv/{self.run.phase}/bank/?recurse&consistent",
                               timeout=10)
            if reply.status == 200:
                self.note(reply, "&consistent")
        for _, _, mode, rows in self.reads:
            total = sum(amount for _, amount in rows.values())
            if total != self.COUNT * self.EACH:
                self.run.violation(f"the accounts hold {total} in a read{mode}: {rows}")
                return
        # A read includes every transfer that was acknowledged before it began.
        for begin, _, mode, rows in self.reads:
            if mode == "&stale":
                continue
            for _, ended, indexes in self.transfers:
                missing = [key for key, index in indexes.items() if rows[key][0] < index]
                if ended < begin and missing:
                    self.run.violation(f"a read{mode} lacks an earlier transfer: {missing}")
                    return
