"""Checks what the clients of history_clients.py saw.

Revisions give the order in which a server claims to have done things, so no search is needed. The
history is linearizable if that order agrees with real time, and each response with the state at its
revision. That state comes from the chronicle, in which each change must be that of some request.
"""

import bisect
import collections
import functools

from etcd_client import ALL_KEYS
from history_clients import LEASE_TTL_S, MANY, REGISTERS, by_revision


def covers(keys, key):
    end = keys.get("range_end")
    return keys["key"] <= key and (end == "\0" or key < end) if end else key == keys["key"]


class Model:
    """The keys at each revision of one era."""

    def __init__(self, era):
        self.era = era
        self.versions = collections.defaultdict(list)
        self._keys_in = functools.cache(lambda key, end: sorted(
            one for one in self.versions if covers({"key": key, "range_end": end}, one)))
        for kv in era.kvs:
            self.versions[kv["key"]].append((era.base, kv))
        for revision, events in enumerate(era.changes, era.base + 1):
            for event in events:
                self._apply(revision, event)

    def _apply(self, revision, event):
        kv = event["kv"]
        before = self.get(kv["key"], revision)
        if event.get("type") == "DELETE":
            assert before, f"{event} deletes nothing"
        else:
            wanted = (before["create_revision"], before["version"] + 1) if before else (revision, 1)
            assert (kv["create_revision"], kv["version"]) == wanted, f"{kv} follows {before}"
        self.versions[kv["key"]].append((revision, None if "type" in event else kv))

    def get(self, key, revision):
        versions = self.versions.get(key, [])
        after = bisect.bisect(versions, revision, key=lambda version: version[0])
        return versions[after - 1][1] if after else None

    def range(self, keys, revision):
        names = self._keys_in(keys["key"], keys.get("range_end"))
        return [kv for key in names if (kv := self.get(key, revision))]

    def events(self, revision):
        return self.era.changes[revision - self.era.base - 1]

    def events_between(self, keys, after, last):
        changes = self.era.changes[max(after - self.era.base, 0):last - self.era.base]
        return [event for events in changes for event in events if covers(keys, event["kv"]["key"])]


class Checker:
    def __init__(self, history):
        self.history = history
        self.models = [Model(era) for era in history.eras]
        self.transactions = [call for call in history.calls if "compare" in call.request]
        self.counts = collections.Counter()
        # A backup may hold a large delete that is under way. Its era then begins when that delete
        # is complete, and the restore itself is the revision before.
        self.deletes = [revision for _, revision, events in self.changes(MANY["key"])
                        if "type" in events[0]]
        self.half_restored = {
            era.base - 1 for era, (first, last) in zip(history.eras[1:], history.restores,
                                                       strict=True)
            if any(first < revision <= last + 1 for revision in self.deletes)}

    def era_of(self, revision):
        return self.models[bisect.bisect(self.models, revision, key=lambda one: one.era.base) - 1]

    def model_at(self, revision):
        """None for the last revisions before a restore, which the chronicle may have missed."""
        model = self.era_of(revision)
        if revision <= model.era.last:
            return model
        assert model is not self.models[-1], f"revision {revision} is after the last one"
        return None

    def check(self):
        """Returns how many things of each kind it checked."""
        self.check_real_time(self.check_writes())
        self.check_reads()
        for request, responses in self.history.watches:
            self.check_watch(request, responses)
        self.check_leases()
        self.check_large_deletes()
        self.check_restores()
        return self.counts

    def changes(self, start):
        """Yields (model, revision, events) for the revisions that change keys with this prefix."""
        for model in self.models:
            for revision, events in enumerate(model.era.changes, model.era.base + 1):
                if any(event["kv"]["key"].startswith(start) for event in events):
                    yield model, revision, events

    @staticmethod
    def holds(call, model, revision):
        compare = call.request["compare"][0]
        kv = model.get(compare["key"], revision) or {"mod_revision": 0}
        return kv["mod_revision"] == compare["mod_revision"]

    def check_writes(self):
        """Returns the revision of each transaction that took effect, by the id of its call."""
        by_value = {call.request["success"][0]["request_put"]["value"]: call
                    for call in self.transactions}
        applied = {}
        for model, revision, events in self.changes(REGISTERS["key"]):
            call = by_value[events[0]["kv"]["value"]]
            assert id(call) not in applied, f"{call} was applied twice"
            applied[id(call)] = revision
            assert self.holds(call, model, revision - 1), f"{call} must fail at {revision}"
            wanted = []
            for operation in call.request["success"]:
                if put := operation.get("request_put"):
                    wanted.append((put["key"], put["value"]))
                elif (delete := operation.get("request_delete_range")) and model.get(
                        delete["key"], revision - 1):
                    wanted.append((delete["key"], None))
            made = [(event["kv"]["key"], event["kv"].get("value")) for event in events]
            assert made == wanted, f"{call} made {events}"
        for call in self.transactions:
            if not call.response or not (model := self.model_at(call.revision)):
                continue
            if call.response.get("succeeded"):
                assert applied.get(id(call)) == call.revision, f"{call} is not in the chronicle"
            else:
                assert id(call) not in applied, f"{call} failed, but was applied"
                assert not self.holds(call, model, call.revision), f"{call} must succeed"
            kvs = call.response["responses"][-1]["response_range"].get("kvs", [])
            assert kvs == model.range(REGISTERS, call.revision), f"{call} read wrongly"
            self.counts["transactions"] += 1
        return applied

    def check_real_time(self, applied):
        """No call takes effect before a revision that a client had seen when the call began."""
        calls = [call for call in self.history.calls
                 if call.method in ("Txn", "Range", "Put", "DeleteRange")]
        answered = sorted((call for call in calls if call.response), key=lambda call: call.ended)
        done = seen = 0
        for call in sorted(calls, key=lambda call: call.began):
            while done < len(answered) and answered[done].ended < call.began:
                seen = max(seen, answered[done].revision)
                done += 1
            if id(call) in applied:
                assert applied[id(call)] > seen, f"{call} wrote before revision {seen}"
            elif call.response and not call.request.get("serializable"):
                assert call.revision >= seen, f"{call} is behind revision {seen}"

    def check_reads(self):
        for call in self.history.calls:
            if call.method != "Range" or not call.response:
                continue
            revision = call.request.get("revision", call.revision)
            if model := self.model_at(revision):
                kvs = model.range(call.request, revision)
                assert call.response.get("count", 0) == len(kvs), f"{call}: not {len(kvs)} keys"
                assert call.request.get("count_only") or call.response.get("kvs", []) == kvs, call
                self.counts["reads"] += 1

    def check_watch(self, request, responses):
        position = request["start_revision"] - 1
        model = self.era_of(position + 1)
        for response in responses:
            what = f"after revision {position}, {request} got {str(response)[:1000]}"
            if response.get("canceled"):
                revision = response["compact_revision"]
                starts = [era.base + 1 for era in self.history.eras]
                starts += [revision + 1 for revision in self.half_restored]
                assert revision > position + 1, f"cancelled without need: {what}"
                assert revision in self.history.compactions or revision in starts, what
                self.counts["cancellations"] += 1
            if response.get("canceled") or response.get("created"):
                continue
            events = response.get("events", [])
            last = events[-1]["kv"]["mod_revision"] if events else response["header"]["revision"]
            if last == position and last in self.half_restored:
                continue
            assert self.era_of(last) is model, f"skipped a restore: {what}"
            assert last >= position, f"went back: {what}"
            if not self.model_at(last):
                continue
            # Each response is compared alone, so one that ends within a revision differs.
            plain = [{name: event[name] for name in event if name != "prev_kv"} for event in events]
            assert plain == model.events_between(request, position, last), what
            for revision, group in by_revision(events):
                for event in group:
                    if "prev_kv" in event or revision not in self.history.compactions:
                        before = model.get(event["kv"]["key"], revision - 1)
                        assert event.get("prev_kv") == before, f"wrong prev_kv: {what}"
            self.counts["events" if events else "progress"] += 1
            position = last

    def check_leases(self):
        """A deletion is seen after it happens, so a slow machine cannot make it look early."""
        ends = {(events[0]["kv"]["key"], model): self.history.seen_at[revision]
                for model, revision, events in self.changes("lease/") if "type" in events[0]}
        for lease, sent, revision in self.history.renewals:
            if end := ends.get((f"lease/{lease}", self.era_of(revision))):
                assert end - sent >= LEASE_TTL_S, f"{lease} ended {end - sent} s after a renewal"
                self.counts["renewals"] += 1

    def check_large_deletes(self):
        for model, revision, events in self.changes(MANY["key"]):
            if "type" in events[0]:
                assert not model.range(MANY, revision), f"revision {revision} deletes only a part"
                self.counts["deleted at once"] = max(self.counts["deleted at once"], len(events))

    def check_restores(self):
        """A restore brings back the keys of one revision from while the backup was made."""
        for model, (first, last) in zip(self.models[1:], self.history.restores, strict=True):
            end = last + 1 if last + 1 in self.deletes else last
            assert any(self.era_of(revision).range(ALL_KEYS, revision) == model.era.kvs
                       for revision in range(first, end + 1)), f"not a state of {first} to {end}"
