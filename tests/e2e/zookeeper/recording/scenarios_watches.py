"""Watches and pipelining. differential.py explains scenarios."""

from run import scenario
from zookeeper_wire import (ANY_WATCH, CHILD_WATCH, DATA_WATCH, EPHEMERAL, OPEN, PERSISTENT_WATCH,
                            RECURSIVE_WATCH, Request, SEQUENTIAL, add_watch, check_watches,
                            children, children2, close_session, create, delete, exists, get, int32,
                            multi, ping, put, remove_watches, set_acl, sync)

# --- Watches that fire once

CHANGES = [create("~/n"), put("~/n"), set_acl("~/n", OPEN), create("~/n/c"), put("~/n/c"),
           create("~/n/c/d"),
           delete("~/n/c/d"), delete("~/n/c"), delete("~/n")]


def each_change(t, watching):
    a, w = t.client("A"), t.client("W")
    for change in CHANGES:
        w.do(watching("~/n", True))
        a.do(change)
    w.told()


@scenario
def watch_exists(t):
    each_change(t, exists)


@scenario
def watch_data(t):
    """getData sets no watch on a node that is not there."""
    each_change(t, get)


@scenario
def watch_children(t):
    each_change(t, children)


@scenario
def watch_children2(t):
    each_change(t, children2)


@scenario
def watch_once(t):
    """One event, however often the watch was set. Writes that fail cause none."""
    a, w = t.client("A"), t.client("W")
    a.create("~/n")
    w.get("~/n", True)
    w.get("~/n", True)
    w.exists("~/n", True)
    w.get("~/n")
    a.put("~/n", b"x", 9)
    a.create("~/n")
    w.told()
    a.put("~/n", b"1")
    a.put("~/n", b"2")
    w.pushed(1)
    w.told()
    w.get("~/n", True)
    w.children("~/n", True)
    w.children("~", True)
    a.delete("~/n")
    w.pushed(2)
    a.create("~/n")
    w.told()


@scenario
def watch_order(t):
    """An event comes before any reply that shows the change, that of the write itself too."""
    a, w = t.client("A"), t.client("W")
    for name in "abc":
        a.create(f"~/{name}")
        w.get(f"~/{name}", True)
    for name in "cab":
        a.put(f"~/{name}", b"1")
    w.get("~/b", True)
    w.put("~/b", b"own")
    w.exists("~/new", True)
    w.children("~", True)
    w.create("~/new")
    w.pipeline([get("~/a", True), put("~/a", b"2"), get("~/a", True), put("~/a", b"3"),
                put("~/a", b"4"),
                children("~", True), exists("~/a", True), delete("~/a"), exists("~/a", True),
                create("~/a")])


@scenario
def watch_many_clients(t):
    a = t.client("A")
    a.create("~/n")
    watchers = [t.client(f"W{i}") for i in range(5)]
    for w in watchers:
        w.get("~/n", True)
    watchers[0].close_session()
    watchers[1].remove_watches("~/n", DATA_WATCH)
    a.put("~/n", b"1")
    for w in watchers[1:]:
        w.get("~/n")


@scenario
def watch_remove(t):
    """Each type names exactly one kind of watch; 3 names all."""
    a, w = t.client("A"), t.client("W")
    a.create("~/n")
    kinds = [CHILD_WATCH, DATA_WATCH, ANY_WATCH, PERSISTENT_WATCH, RECURSIVE_WATCH]
    for own, request in [(DATA_WATCH, get("~/n", True)), (CHILD_WATCH, children("~/n", True)),
                         (PERSISTENT_WATCH, add_watch("~/n")),
                         (RECURSIVE_WATCH, add_watch("~/n", True))]:
        w.do(request)
        for kind in kinds:
            w.check_watches("~/n", kind)
        w.remove_watches("~/n", own % 5 + 1 if own != DATA_WATCH else CHILD_WATCH)
        a.remove_watches("~/n", ANY_WATCH)
        w.remove_watches("~/n", own)
        w.remove_watches("~/n", own)
        a.multi(put("~/n"), create("~/n/c"), delete("~/n/c"))
        w.told()
    w.exists("~/none", True)
    w.remove_watches("~/none", DATA_WATCH)
    w.pipeline([get("~/n", True), children("~/n", True), add_watch("~/n"), add_watch("~/n", True),
                remove_watches("~/n", ANY_WATCH), check_watches("~/n", ANY_WATCH), delete("~/n")])


@scenario
def watch_restored(t):
    """setWatches after a reconnect: what changed since the zxid fires at once, the rest is set."""
    a, w = t.client("A"), t.client("W")
    names = ["same", "changed", "deleted", "replaced", "child-added", "child-came-and-went", "acl"]
    a.multi(*[create(f"~/{name}") for name in names])
    seen = w.exists("~")
    w.drop()
    for request in [put("~/changed"), delete("~/deleted"), delete("~/replaced"),
                    create("~/replaced"),
                    create("~/child-added/c"), create("~/child-came-and-went/c"),
                    delete("~/child-came-and-went/c"),
                    set_acl("~/acl", OPEN), create("~/born"), create("~/came-and-went"),
                    delete("~/came-and-went")]:
        a.do(request)
    w = t.client("W2", resume=w)
    paths = [f"~/{name}" for name in names]
    w.set_watches(seen, data=paths)
    w.set_watches(seen, exist=["~/born", "~/came-and-went", "~/unborn", "~/same"])
    w.set_watches(seen, child=paths)
    w.set_watches(seen)
    for name in ["same", "changed", "acl", "child-added"]:
        a.multi(put(f"~/{name}"), create(f"~/{name}/later"))
        w.told()
    a.multi(create("~/unborn"), create("~/came-and-went"), create("~/deleted"), put("~/born"))
    w.told()


@scenario
def watch_restored_at_the_edge(t):
    """A change at exactly that zxid was seen."""
    a = t.client("A")
    first = a.create("~/n")
    second = a.multi(put("~/n"), create("~/n/c"))
    a.set_watches(first, data=["~/n"], child=["~/n"])
    a.set_watches(second, data=["~/n"], child=["~/n"])
    a.set_watches(first, data=["~/gone"], exist=["~/n/c"], child=["~/gone"])
    a.multi(delete("~/n/c"), put("~/n"))


# --- Watches that stay


def all_changes(t, recursive):
    a, w = t.client("A"), t.client("W")
    w.add_watch("~/n", recursive)
    for change in CHANGES + [create("~/n2"), create("~/n"), put("~")]:
        a.do(change)
        w.told()
    a.pipeline([put("~/n", str(i)) for i in range(6)])
    w.pushed(6)


@scenario
def persistent_watch(t):
    all_changes(t, recursive=False)


@scenario
def persistent_recursive(t):
    """No events of the type "children"."""
    all_changes(t, recursive=True)


@scenario
def persistent_overlap(t):
    """A connection gets each event once. The kinds of watch on one path are independent."""
    a, w = t.client("A"), t.client("W")
    a.multi(create("~/p"), create("~/p/n"))
    w.pipeline([add_watch("~", True), add_watch("~/p", True), add_watch("~/p/n"),
                get("~/p/n", True),
                children("~/p", True)])
    a.put("~/p/n")
    w.check_watches("~/p/n", DATA_WATCH)
    w.check_watches("~/p/n", PERSISTENT_WATCH)
    w.check_watches("~/p/n", RECURSIVE_WATCH)
    a.delete("~/p/n")
    w.remove_watches("~", RECURSIVE_WATCH)
    a.multi(create("~/p/n"), create("~/outside"), put("~/p"))
    w.get("~/p", True)
    w.remove_watches("~/p", RECURSIVE_WATCH)
    a.multi(put("~/p"), put("~/p"), create("~/p/n/c"), put("~/p/n/c"), create("~/p/m"))
    w.told()


@scenario
def persistent_restored(t):
    """setWatches2 sets them again. What happened meanwhile is not told."""
    a, w = t.client("A"), t.client("W")
    a.multi(create("~/p"), create("~/r"), create("~/d"))
    seen = w.exists("~")
    w.drop()
    a.multi(put("~/p"), create("~/r/missed"), put("~/d"))
    w = t.client("W2", resume=w)
    w.set_watches2(seen, data=["~/d"], exist=["~/new"], child=["~/r"], persistent=["~/p"],
                   recursive=["~/r"])
    for _ in range(2):
        a.multi(put("~/p"), create("~/p/c"), delete("~/p/c"), put("~/r/missed"), create("~/new"),
                delete("~/new"))
        w.told()
    a.create("~/r/e", flags=EPHEMERAL)
    a.close_session()
    w.told()


# --- Pipelining


@scenario
def order_pipeline(t):
    """A read sees all of the session's earlier writes and none of its later ones."""
    a = t.client("A")
    requests = [get("~/n"), create("~/n")]
    for version in range(12):
        requests += [put("~/n", str(version), version), get("~/n")]
    a.pipeline(requests + [ping(), put("~/n", b"", 0), exists("~/n"), delete("~/n"), get("~/n"),
                           sync(), children("~")])


@scenario
def order_writes(t):
    """Writes that are under way together take effect in their order."""
    a = t.client("A")
    a.pipeline([create("~" + "/d" * depth) for depth in range(1, 9)]
               + [create("~/d/q", flags=SEQUENTIAL) for _ in range(12)]
               + [delete("~" + "/d" * depth) for depth in range(8, 0, -1)])
    a.create("~/n")
    writes = [a.encode(put("~/n", b"x" * (200_000 if i % 100 == 0 else 10), i))
              for i in range(1000)]
    a.send(b"".join(data for _, data in writes))
    errors = [a.reply(put("~/n"), xid)["err"] for xid, _ in writes]
    t.note("A: 1000 setData at once, each for the version that the one before made",
           {"ok": errors.count("ok")})
    a.exists("~/n")


@scenario
def order_close(t):
    """What was sent before closeSession is done, what follows it is not."""
    a, b = t.client("A"), t.client("B")
    a.pipeline([create("~/before"), create("~/e", flags=EPHEMERAL), get("~/e", True),
                close_session()])
    a.quietly(create("~/after", flags=EPHEMERAL))
    a.ends()
    b.children2("~")


@scenario
def order_framing(t):
    """Frames in pieces; xids are the client's business."""
    a = t.client("A")
    a.pipeline([create("~/n", b"abc"), get("~/n")], piece=1)
    a.pipeline([put("~/n", b"de"), ping(), get("~/n")], piece=7)
    for xid in (1, 1, 2**31 - 1, 77):
        request = exists("~/n")
        request.xid, request.text = xid, f"exists ~/n xid={xid}"
        a.do(request)


@scenario
def order_behind_the_handshake(t):
    """Requests that arrive together with the handshake."""
    t.client("A", first=[create("~/e", flags=EPHEMERAL), get("~/e")])


@scenario
def request_unknown(t):
    """ClickHouse Keeper's own opcodes begin at 500."""
    for opcode in (10, 99, 500):
        a = t.client(f"A{opcode}")
        a.raw(f"opcode {opcode}", opcode)
        a.ends()


@scenario
def malformed_bodies(t):
    """The connection goes on. Never send these to a real ensemble: it stops answering."""
    a = t.client("A")
    a.raw("create without a body", 1)
    a.raw("getData without a body", 4)
    a.raw("setData without a version", 5, *put("~").fields[:-1])
    a.raw("delete with a path that is cut short", 2, int32(50), b"/x")
    a.raw("multi without its end", 14, *multi(create("~/n")).fields[:-1])
    a.do(Request("exists ~ and three more bytes", 3, [*exists("~").fields, b"abc"],
                 exists("~").read))
    a.raw("addWatch mode=2", 106, *add_watch("~").fields[:-1], int32(2))
    a.check_watches("~", 9)


@scenario
def odd_check_alone(t):
    """check is meant for multi only."""
    t.client("A").check("~", 0)
