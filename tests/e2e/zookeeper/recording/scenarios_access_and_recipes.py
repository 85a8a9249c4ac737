"""ACLs, four-letter words, recipes and random walks. differential.py explains scenarios."""

import re

from kit import ALICE, BOB, login, mixed_walk
from run import scenario
from zookeeper_wire import (ADMIN, ALL, ANY_WATCH, CREATE, DELETE, EPHEMERAL, EPHEMERAL_SEQUENTIAL,
                            OPEN, READ, WRITE, auth, check, children, children2, count_below,
                            create, delete, exists, get, get_acl, multi, put, set_acl)

# --- Access control


@scenario
def acl_lists(t):
    a = t.client("A")
    a.create("~/n")
    a.get_acl("~/n")
    for acl in [[], None, [(ALL, "world", "somebody")], [(ALL, "unknown", "x")],
                [(ALL, "auth", "")],
                [(ALL, "digest", "alice")], [(ALL, "digest", "a:b:c")], [(ALL, "ip", "localhost")],
                [(ALL, "ip", "192.0.2.1/33")], [(ALL, "ip", "192.0.2")], [(ALL, "super", "")],
                OPEN + [(ALL, "unknown", "x")]]:
        a.create("~/bad", acl=acl)
        a.set_acl("~/n", acl)
    for acl in [OPEN + OPEN, [(READ, *BOB)] + OPEN + [(WRITE, *BOB), (READ, *BOB)],
                OPEN + [(0, *ALICE)],
                OPEN + [(READ, "ip", "192.0.2.0/24")], OPEN]:
        a.set_acl("~/n", acl)
        a.get_acl("~/n")
    a.set_acl("~/n", OPEN, 4)
    a.set_acl("~/n", OPEN, 5)
    a.put("~/n", b"", 0)
    a.create("~/n", acl=[])
    a.create("~/none/n", acl=[])
    a.set_acl("~/none", [])


@scenario
def acl_permissions(t):
    """Each permission alone. create and delete ask the parent. Nothing is inherited."""
    a, b = t.client("A"), t.client("B")
    a.auth("digest", "alice:secret")
    for perms in (0, READ, WRITE, CREATE, DELETE, ADMIN):
        path, acl = f"~/{perms}", [(ALL, *ALICE), (perms, "world", "anyone")]
        a.multi(create(path, b"data", acl=acl), create(path + "/c"))
        for request in [exists(path), get(path), children(path), children2(path), count_below(path),
                        get_acl(path),
                        multi(check(path)), put(path), set_acl(path, acl), create(path + "/new"),
                        get(path + "/c"),
                        delete(path + "/c"), delete(path + "/none"), delete(path)]:
            b.do(request)
    t.keeper.quietly(auth("digest", "alice:secret"))  # To clean up.


@scenario
def acl_digest(t):
    """Any password is accepted; a wrong one is just another identity."""
    a, b = t.client("A"), t.client("B")
    a.who_am_i()
    a.auth("digest", "alice:secret")
    a.auth("digest", "alice:secret")
    a.who_am_i()
    a.create("~/mine", b"data", acl=[(ALL, "auth", "")])
    a.get_acl("~/mine")
    b.get("~/mine")
    b.put("~/mine", b"", 9)
    b.auth("digest", "alice:wrong")
    b.get("~/mine")
    b.pipeline([auth("digest", "alice:secret"), get("~/mine")])
    b.who_am_i()
    a.auth("digest", "bob:pass:word")
    a.do(create("~/both", acl=[(READ | ADMIN, "auth", None), (WRITE, "world", "anyone")]))
    a.do(get_acl("~/both"), only=lambda r: {"acl": sorted(r.get("acl", []), key=str)})
    a.set_acl("~/mine", [(ALL, *BOB), (READ, *ALICE)])
    b.get_acl("~/mine")
    b.put("~/mine")
    a.put("~/mine")
    b.auth("digest", "no-colon")
    b.who_am_i()


@scenario
def acl_ip(t):
    a = t.client("A")
    for i, who in enumerate(["{ip}", "{ip}/32", "{ip}/8", "0.0.0.0/0", "192.0.2.1",
                             "192.0.2.0/24"]):
        a.create(f"~/{i}", acl=[(ALL, "ip", who)])
        a.get(f"~/{i}")
    a.get_acl("~/2")
    a.auth("ip", "192.0.2.1")
    a.get("~/4")
    a.who_am_i()
    a.create("~/auth", acl=[(ALL, "auth", "")])


@scenario
def acl_unknown_scheme(t):
    """It ends the connection, not the session."""
    for scheme in ("unknown", "world"):
        a = t.client(scheme)
        a.create(f"~/{scheme}", flags=EPHEMERAL)
        a.auth(scheme, "anyone")
        a.ends()
        t.client(scheme + "2", resume=a).ephemerals()


@scenario
def acl_watches(t):
    """No event about a node that the client may not read. A watch that fires unseen is used up."""
    a, w = t.client("A"), t.client("W")
    a.auth("digest", "alice:secret")
    private = [(ALL, *ALICE)]
    a.multi(create("~/private", acl=private), create("~/n"))
    w.get("~/private", True)
    w.check_watches("~/private", ANY_WATCH)
    w.get("~/n", True)
    a.set_acl("~/n", private)
    a.put("~/n")
    w.check_watches("~/n", ANY_WATCH)
    w.exists("~/later", True)
    w.add_watch("~", recursive=True)
    a.multi(create("~/later", acl=private), put("~/private"), create("~/private/open"),
            delete("~/n"), create("~/open"))
    w.told()
    w.add_watch("~/private")
    w.auth("digest", "alice:secret")
    a.multi(put("~/private"), delete("~/private/open"))
    w.told()


@scenario
def acl_watches_restored(t):
    """setWatches must not tell more than a read would."""
    a, w = t.client("A"), t.client("W")
    seen = a.create("~/open")
    a.create("~/private", acl=[(ALL, *ALICE)])
    w.set_watches(seen, data=["~/private"])
    w.set_watches(seen, exist=["~/private"])
    w.set_watches(seen, child=["~/private"])
    w.set_watches2(seen, persistent=["~/private"], recursive=["~/private"])
    w.check_watches("~/private", ANY_WATCH)


@scenario
def sasl_digest_md5(t):
    """The server knows the user carol, password secret."""
    a, b = t.client("A"), t.client("B")
    login(a, "carol", "secret")
    a.who_am_i()
    a.create("~/n", b"data", acl=[(ALL, "auth", ""), (READ, "world", "anyone")])
    a.get_acl("~/n")
    a.put("~/n")
    b.put("~/n")
    login(b, "carol", "wrong")
    b.ends()


# --- Four-letter words


@scenario(one_server=True)
def words(t):
    """The lines that tools look for."""
    t.note("ruok", {"text": t.word("ruok")})
    t.note("ruok and a line end", {"text": t.word("ruok\n")})
    t.note("isro", {"text": t.word("isro")})
    t.note("no word", {"text": t.word("what")})
    status = [r"Zookeeper version: 3\.\d+\.\d+.*", r"Latency min/avg/max: \d+/[\d.]+/\d+",
              r"Received: \d+",
              r"Sent: \d+", r"Connections: \d+", r"Outstanding: \d+", r"Zxid: 0x[0-9a-f]+",
              "Mode: (standalone|leader|follower)", r"Node count: \d+"]
    counts = ["avg_latency", "max_latency", "min_latency", "packets_received", "packets_sent",
              "num_alive_connections", "outstanding_requests", "znode_count", "watch_count",
              "ephemerals_count", "approximate_data_size", "open_file_descriptor_count",
              "max_file_descriptor_count"]
    for word, lines in {
        "srvr": status,
        "stat": status + ["Clients:", r" /[\d.]+:\d+\[\d\]\(queued=\d+,recved=\d+,sent=\d+\)"],
        "mntr": [r"zk_version\t3\..*", r"zk_server_state\t(standalone|leader|follower)"]
                + [rf"zk_{name}\t[\d.]+" for name in counts],
        "conf": [rf"{name}=\d+" for name in ("clientPort", "tickTime", "maxClientCnxns", "serverId",
                                              "minSessionTimeout", "maxSessionTimeout")],
        "envi": ["Environment:", r"zookeeper\.version=3\.\d+\.\d+.*"],
        "cons": [r" /[\d.]+:\d+\[\d\]\(queued=\d+,recved=\d+,sent=\d+,"
                 r"sid=0x[0-9a-f]+,.*to=40000,.*\)"],
        "wchs": [r"\d+ connections watching \d+ paths", r"Total watches:\d+"],
    }.items():
        text = t.word(word)
        t.note(word, {line: bool(re.search(f"^{line}$", text, re.MULTILINE)) for line in lines})


# --- As applications do it


@scenario
def recipe_lock(t):
    """Curator's and kazoo's lock: each waits for the one before it."""
    a, b, c = t.client("A"), t.client("B"), t.client("C")
    a.create2("~/lock/_c_a-lock-", flags=EPHEMERAL_SEQUENTIAL)
    a.create_container("~/lock")
    for client in (a, b, c):
        client.create2(f"~/lock/_c_{client.name}-lock-", b"host", EPHEMERAL_SEQUENTIAL)
        client.children2("~/lock")
    b.get("~/lock/_c_A-lock-0000000000", True)
    c.get("~/lock/_c_B-lock-0000000001", True)
    b.close_session()
    c.pushed(1)
    c.children2("~/lock")
    c.get("~/lock/_c_A-lock-0000000000", True)
    a.delete("~/lock/_c_A-lock-0000000000")
    c.pushed(1)
    c.children2("~/lock")


@scenario
def recipe_kafka(t):
    """A broker's epoch is the czxid that setData shows inside its multi. The controller fences
    with check."""
    a, b = t.client("A"), t.client("B")
    a.pipeline([create("~/brokers", None), create("~/brokers/ids", None),
                create("~/controller_epoch", b"0")])
    for number, broker in enumerate((a, b)):
        broker.multi(create(f"~/brokers/ids/{number}", b"{}", EPHEMERAL),
                     put(f"~/brokers/ids/{number}", b"{}", 0))
        broker.exists("~/controller", True)
        broker.multi(create("~/controller", broker.name, EPHEMERAL),
                     put("~/controller_epoch", b"1", 0))
    a.children2("~/brokers/ids", True)
    a.pipeline([multi(check("~/controller_epoch", 1), create(f"~/partition-{i}", b"state"))
                for i in range(3)])
    b.delete("~/controller")
    b.multi(create("~/controller", b"B", EPHEMERAL), put("~/controller_epoch", b"2", 1))
    a.multi(check("~/controller_epoch", 1), put("~/partition-0", b"stale", 0))
    a.get("~/controller", True)
    b.close_session()
    a.told(any_order=True)


# --- Everything mixed


@scenario
def mixed_1(t):
    mixed_walk(t, seed=1)


@scenario
def mixed_2(t):
    mixed_walk(t, seed=2)


@scenario
def mixed_3(t):
    mixed_walk(t, seed=3)
