"""Sessions and nodes. differential.py explains scenarios."""

import time

from kit import ALICE
from run import scenario
from zookeeper_wire import (ALL, EPHEMERAL, EPHEMERAL_SEQUENTIAL, OPEN, PERSISTENT, SEQUENTIAL, TTL,
                            TTL_SEQUENTIAL, check, children, children2, count_below, create, delete,
                            exists, get, get_acl, put, set_acl)

# --- Sessions


@scenario
def session_timeouts(t):
    """The timeout is clamped to 4 s .. 40 s."""
    for i, timeout in enumerate([-1, 0, 1, 3999, 4000, 4001, 6000, 18000, 39999, 40000, 40001,
                                 2**31 - 1]):
        t.client(f"C{i}", timeout).close_session()


@scenario
def session_handshakes(t):
    """The reply has the read-only byte only if the request had it."""
    for name, how in [("java", {}), ("old", {"flag": b""}), ("readonly", {"flag": b"\1"}),
                      ("no-password", {"password": b""}),
                      ("old-no-password", {"password": b"", "flag": b""})]:
        client = t.client(name, **how)
        client.ping()
        client.create2(f"~/{name}", flags=EPHEMERAL)


@scenario
def session_close(t):
    """One zxid removes all its ephemeral nodes, before the reply."""
    a, b = t.client("A"), t.client("B")
    a.create("~/p")
    for path in ["~/e", "~/p/e1", "~/p/e2"]:
        a.create2(path, b"mine", EPHEMERAL)
    b.create2("~/p/other", flags=EPHEMERAL)
    b.children2("~/p", True)
    b.exists("~/e", True)
    b.get("~/p/e1", True)
    b.children("~/p/e2", True)
    a.close_session()
    a.ends()
    b.told(any_order=True)
    b.children2("~/p")
    b.children2("~")
    t.client("A2", resume=a).ends()


@scenario
def session_resume(t):
    """Ephemeral nodes stay. Watches and identities belong to the connection, and do not."""
    a, b = t.client("A", 10000), t.client("B")
    a.auth("digest", "alice:secret")
    a.create2("~/e", flags=EPHEMERAL)
    a.create("~/private", acl=[(ALL, *ALICE)])
    a.get("~/e", True)
    a.add_watch("~", recursive=True)
    a.drop()
    b.exists("~/e")
    a2 = t.client("A2", 10000, resume=a)
    a2.ephemerals()
    a2.who_am_i()
    a2.get("~/private")
    b.put("~/e", b"1")
    a2.told()
    a2.create2("~/e2", flags=EPHEMERAL)
    a2.drop()
    a3 = t.client("A3", 20000, resume=a2)
    a3.ephemerals()
    a3.close_session()
    b.children2("~")


@scenario(one_server=True)
def session_takeover(t):
    """A second connection of a session ends the first."""
    a = t.client("A")
    a.create("~/e", flags=EPHEMERAL)
    a2 = t.client("A2", resume=a)
    a.ends()
    a2.get("~/e")
    a2.put("~/e", b"1")


@scenario
def session_moved(t):
    """The old connection of a session cannot write, whichever server it is at."""
    a = t.client("A")
    a.create("~/n")
    a2 = t.client("A2", resume=a)
    refused = a.quietly(put("~/n", b"from the old connection"))["err"] in ("closed", "SessionMoved")
    t.note("A: setData ~/n", {"closed or SessionMoved": refused})
    a2.get("~/n")
    a2.put("~/n", b"from the new one")


@scenario
def session_refused(t):
    """Unknown session or wrong password: timeout 0, which clients read as "expired". A client that
    has seen more than the server: no reply at all, so that it tries another."""
    a = t.client("A")
    a.create("~/e", flags=EPHEMERAL)
    a.drop()
    t.client("unknown", session=0x7123456789ABCDEF).ends()
    t.client("wrong", resume=a, password=b"0123456789abcdef").ends()
    t.client("empty", resume=a, password=b"").ends()
    t.client("ahead", zxid=2**62)
    t.client("ahead-resuming", resume=a, zxid=2**62)
    t.client("right", resume=a).exists("~/e")


@scenario
def session_expiry(t):
    """Never before the timeout, and well before twice the timeout."""
    a, b = t.client("A", 10000), t.client("B")
    a.create2("~/e", flags=EPHEMERAL)
    b.exists("~/e", True)
    b.children("~", True)
    a.ping()
    a.silent = True
    t.gone(b, "~/e", 17)
    t.note("since A's last request", {"10 s or more": time.monotonic() - a.last_sent >= 10})
    b.children2("~")
    a.ends()
    t.client("A2", resume=a).ends()


@scenario
def session_kept_alive(t):
    """Pings keep a session, and so does any other request. A closed socket does not end one."""
    pings, reads, away, b = t.client("P", 4000), t.client("R", 4000), t.client("X",
                                                                               4000), t.client("B")
    for client in (pings, reads, away):
        client.create(f"~/{client.name}", flags=EPHEMERAL)
    reads.silent = True
    away.drop()
    t.wait(1)
    b.children("~")
    t.wait(8.5, until=lambda: reads.quietly(exists("~"))["err"] != "ok")
    b.children2("~")
    pings.ping()
    reads.ping()


# --- Nodes


@scenario
def node_life(t):
    a = t.client("A")
    a.exists("~")
    a.exists("~/n")
    a.create("~/n", b"one")
    a.get("~/n")
    a.create("~/n", b"again")
    a.put("~/n", b"two")
    a.put("~/n", b"two")
    a.put("~/n", b"three", 2)
    for version in (2, 4, 0, -2):
        a.put("~/n", b"no", version)
        a.delete("~/n", version)
    a.get("~/n")
    a.exists("~")
    a.delete("~/n", 3)
    for request in (get, put, delete, children, children2, get_acl, count_below, exists):
        a.do(request("~/n"))
    a.set_acl("~/n", OPEN)
    a.create2("~/n", b"new")
    a.children2("~")


@scenario
def node_data(t):
    """Null and empty data differ."""
    a = t.client("A")
    for name, data in [("null", None), ("empty", b""), ("bytes", bytes(range(256))),
                       ("zero", b"\0"),
                       ("page", b"p" * 2025), ("large", bytes(range(251)) * 2000)]:
        a.create2(f"~/{name}", data)
        a.get(f"~/{name}")
    for data in (b"", None, b"x", None):
        a.put("~/null", data)
        a.get("~/null")


@scenario
def node_parent_stat(t):
    """cversion and pzxid follow the list of children, and nothing else does."""
    a = t.client("A")
    a.create2("~/p", b"parent")
    for request in [create("~/p/a"), create("~/p/b"), put("~/p/a", b"1"), create("~/p/a/deep"),
                    set_acl("~/p/a", OPEN), delete("~/p/b"), create("~/p/a"),
                    put("~/p", b"changed"),
                    set_acl("~/p", OPEN), delete("~/p/a"), delete("~/p/a/deep"), delete("~/p/a")]:
        a.do(request)
        a.children2("~/p")
    a.delete("~/p")
    a.create2("~/p")


@scenario
def node_tree(t):
    """Names that a flat ordered store mixes up."""
    a = t.client("A")
    a.create("~/x/y")
    for path in ["a", "a/b", "a/b/c", "a/b/c/d", "a/b-1", "a.b", "a-b", "a0", "a b", "ab", "A",
                 "A/B", "a/B"]:
        a.create(f"~/{path}", path)
    for path in ["~", "~/a", "~/a/b", "~/A", "~/a.b", "~/ab"]:
        a.children2(path)
        a.count_below(path)
    a.get("~/a/B")
    a.get("~/A/b")
    a.delete("~/a")
    a.delete("~/a", 5)
    a.delete("~/x/y")


@scenario
def node_sequential(t):
    """The number counts the children ever made in this parent. It is not the Stat's cversion."""
    a = t.client("A")
    a.create("~/q")
    a.create("~/q/n-", flags=SEQUENTIAL)
    a.create2("~/q/n-", flags=SEQUENTIAL)
    a.create2("~/q/other", flags=EPHEMERAL_SEQUENTIAL)
    a.create("~/q/plain")
    a.create("~/q/n-", flags=SEQUENTIAL)
    a.delete("~/q/plain")
    a.delete("~/q/n-0000000000")
    a.exists("~/q")
    a.create("~/q/n-", flags=SEQUENTIAL)
    a.create("~/q/", flags=SEQUENTIAL)
    a.create("~/q/.", flags=SEQUENTIAL)
    a.create("~/q/n-0000000001")
    a.multi(create("~/q/n-", flags=SEQUENTIAL), check("~/none"))
    a.create("~/q/n-", flags=SEQUENTIAL)
    a.create("~/q/n-0000000010")
    a.create("~/q/n-", flags=SEQUENTIAL)
    a.create("~/q/n-", flags=SEQUENTIAL)
    a.create("~/q/m-", flags=SEQUENTIAL)
    a.children2("~/q")
    a.create("~/none/n-", flags=SEQUENTIAL)
    a.create("~/r")
    a.create("~/r/", flags=SEQUENTIAL)
    a.delete("~/r/0000000000")
    a.delete("~/r")
    a.create("~/r")
    a.create("~/r/", flags=SEQUENTIAL)


@scenario
def node_ephemeral(t):
    """Others may change and remove it. It has no children."""
    a, b = t.client("A"), t.client("B")
    a.create2("~/e", b"a", EPHEMERAL)
    for flags in (PERSISTENT, EPHEMERAL, SEQUENTIAL):
        a.create("~/e/child", flags=flags)
    b.create("~/e", flags=EPHEMERAL)
    b.put("~/e", b"b")
    b.children2("~/e")
    a.create("~/dir")
    for path in ["~/dir/1", "~/dir/2", "~/dirt", "~/taken", "~/made-lasting"]:
        a.create(path, flags=EPHEMERAL)
    for prefix in ["/", "", None, "~", "~/dir", "~/dir/", "~/dir/1", "~/none"]:
        a.ephemerals(prefix)
    b.ephemerals()
    b.delete("~/taken")
    b.create2("~/taken", flags=EPHEMERAL)
    b.delete("~/made-lasting")
    b.create2("~/made-lasting")
    a.ephemerals()
    a.close_session()
    b.children2("~")
    b.exists("~/dir")
    b.ephemerals()


@scenario
def node_flags(t):
    a = t.client("A")
    for flags in (-1, 7, 8, 100):
        a.create("~/n", flags=flags)
    a.create("~/n", flags=TTL)
    a.create2("~/n", flags=TTL_SEQUENTIAL)
    a.children("~")


@scenario
def node_system(t):
    """What is there from the start. Curator takes its servers from /zookeeper/config."""
    def err(answer):
        return {"err": answer["err"]}

    def config(answer):
        return err(answer) | {"not null": answer.get("data") is not None}

    a = t.client("A")
    a.do(children("/"), only=lambda r: {"has zookeeper": "zookeeper" in r.get("children", [])})
    a.children("/zookeeper")
    for path in ["/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"]:
        a.do(exists(path), only=err)
        a.create(path)
        a.delete(path)
    a.do(get("/zookeeper/config", True), only=config)
    a.put("/zookeeper/config", b"x")
    for path in ["/", "/zookeeper", "/zookeeper/config"]:
        a.do(get_acl(path), only=lambda r: {"acl": r.get("acl")})
    a.reconfig(leaving="3")
    a.reconfig(members="server.1=127.0.0.1:1:2;3")
    a.get("/keeper/api_version")
    a.get("/keeper/feature_flags")
    for path in ["/", "~", "~/none"]:
        a.sync(path)


@scenario
def container(t):
    """It goes once it is empty again. One that never had a child stays."""
    a = t.client("A")
    a.create_container("~/unused", b"data")
    a.create_container("~/c")
    a.create_container("~/c")
    a.create_container("~/c/inner")
    a.create_container("~/busy")
    a.create2("~/busy/child")
    a.create2("~/c/inner/lock-", flags=EPHEMERAL_SEQUENTIAL)
    a.put("~/c", b"1")
    a.exists("~/c", True)
    a.get("~/c/inner", True)
    a.delete("~/c/inner/lock-0000000000")
    t.gone(a, "~/c", 130)
    a.children2("~")
    a.ephemerals()
    a.close_session()
    b = t.client("B")
    b.get("~/unused")
    b.delete("~/busy")
    b.delete("~/unused")


@scenario
def ttl(t):
    """It goes when it has no children and was not written for that long."""
    a = t.client("A")
    a.create_ttl("~/parent", 3000)
    a.create2("~/parent/child")
    a.create_ttl("~/long", 3_600_000, b"data")
    a.create_ttl("~/seq-", 3_600_000, flags=TTL_SEQUENTIAL)
    for millis in (0, -1, 2**40, 2**40 - 1):
        a.create_ttl("~/limit", millis)
    a.create_ttl("~/wrong", 1000, flags=PERSISTENT)
    a.create_ttl("~/wrong", 1000, flags=EPHEMERAL)
    a.exists("~/short", True)
    a.create_ttl("~/short", 3000)
    began = time.monotonic()
    a.put("~/short", b"1")
    a.get("~/short", True)
    t.gone(a, "~/short", 70)
    t.note("since the last write", {"3 s or more": time.monotonic() - began >= 2.99})
    a.children2("~")
    a.delete("~/parent/child")
    t.gone(a, "~/parent", 70)
    a.ephemerals()
