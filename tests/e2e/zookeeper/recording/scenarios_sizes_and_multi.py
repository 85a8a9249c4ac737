"""Paths, sizes and multi. differential.py explains scenarios."""

from run import scenario
from zookeeper_wire import (ADMIN, EPHEMERAL, EPHEMERAL_SEQUENTIAL, SEQUENTIAL, WRITE, check,
                            children, children2, create, create2, create_container, delete, exists,
                            get, put, sync)

# --- Paths and sizes


@scenario
def path_characters(t):
    """Refused: U+0000-001F, 007F-009F, D800-F8FF, FFF0-FFFF, and so all beyond FFFF."""
    a = t.client("A")
    for name in ["...", ".a", "a.", "..a", " ", "a b", "%2F", "a\\b", "*?", "a:b=c,d&e", "\u00a0",
                 "\u00e4",
                 "\u65e5\u672c", "\ud7ff", "\uf900", "\uffef", "a\0", "\x01", "\t", "\n", "\x1f",
                 "\x7f", "\x80",
                 "\x9f", "\ue000", "\uf8ff", "\ufff0", "\uffff", "\U0001f600"]:
        a.create("~/" + name)
    a.create(b"~/latin1-\xe4")
    a.children2("~")


@scenario
def path_malformed(t):
    """kazoo and Java check paths themselves; other clients leave it to the server."""
    a = t.client("A")
    a.create("~/a")
    for path in ["relative", "~/a/", "~/a/.", "~/a/..", "~/a\0"]:
        for request in (create, put, delete, get, exists, children):
            a.do(request(path))
    a.children2("~/a")


@scenario
def odd_path_malformed(t):
    """The parent is looked up before the path is checked."""
    a = t.client("A")
    a.create("~/a")
    for path in ["~//a", "~/./a", "~/a/../b", "relative/a", "//"]:
        for request in (create, put, delete, get, sync):
            a.do(request(path))
    for path in ["", None]:
        for request in (create, put, delete):
            a.do(request(path))
    a.do(exists(""), only=lambda r: {"err": r["err"]})
    a.get(None)


@scenario
def size_paths(t):
    """No limit but the frame's: longer than a key of LMDB, and equal for a long time."""
    a = t.client("A")
    stem = "~/" + "n" * 600
    for path in [stem + "a", stem + "b", stem + "a/" + "m" * 600, "~/" + "x" * 20000]:
        a.create2(path, path[-1])
        a.get(path)
    a.children2(stem + "a")
    a.children2(stem + "b")
    a.exists(stem)
    a.children2("~")
    a.multi(*[create("~" + "/level" * depth) for depth in range(1, 151)])
    a.count_below("~")
    a.children2("~" + "/level" * 149)
    a.multi(*[delete("~" + "/level" * depth) for depth in range(150, 0, -1)])


@scenario
def size_frames(t):
    """A request has at most 1,048,575 bytes. A larger one ends the connection, not the session."""
    a = t.client("A")
    a.create("~/n")
    a.create("~/e", flags=EPHEMERAL)
    most = 0xFFFFF - 8 - len(put("~/n").body(t))
    a.put("~/n", b"x" * 1_000_000)
    a.put("~/n", b"y" * most)
    a.get("~/n")
    a.multi_read(get("~/n"), get("~/n"), get("~/n"))
    a.put("~/n", b"z" * (most + 1))
    a2 = t.client("A2", resume=a)
    a2.exists("~/n")
    a2.multi(put("~/n", b"1" * 600_000), put("~/e", b"2" * 600_000))
    a3 = t.client("A3", resume=a2)
    a3.exists("~/n")
    a3.exists("~/e")


@scenario
def size_many(t):
    """A multi and the end of a session are atomic, however many nodes they touch."""
    a, b = t.client("A"), t.client("B")
    a.create("~/p")
    a.multi(*[create("~/p/", flags=EPHEMERAL_SEQUENTIAL) for _ in range(5000)])
    b.children2("~/p", True)
    b.count_below("~")
    a.ephemerals()
    a.multi(*[put(f"~/p/{i:010}", b"x") for i in range(5000)], check("~/p", 7))
    b.get("~/p/0000000000", True)
    b.get("~/p/0000004999", True)
    a.close_session()
    b.do(children2("~/p"), any_order=True)


# --- multi


@scenario
def multi_success(t):
    """One zxid; each part sees those before it."""
    a = t.client("A")
    a.multi()
    a.multi(check("~"))
    a.multi(create("~/a", b"1"), create2("~/a/b", b"2"), put("~/a", b"3", 0), check("~/a", 1),
            put("~/a", b"4", 1), create("~/a/e", flags=EPHEMERAL))
    a.children2("~/a")
    a.get("~/a/e")
    a.multi(delete("~/a/b", 0), delete("~/a/e"), delete("~/a", 2), create2("~/a", b"new"))
    a.children2("~")
    a.multi(create("~/short-lived"), delete("~/short-lived"))
    a.exists("~")
    a.multi(create("~/a/s", flags=SEQUENTIAL), create("~/a/s", flags=EPHEMERAL_SEQUENTIAL),
            delete("~/a/s0000000000"), create2("~/a/s", flags=SEQUENTIAL), put("~/a", None))
    a.multi(create_container("~/c"), create2("~/c/child"))
    a.ephemerals()


@scenario
def multi_failure(t):
    """The header says ok. Parts before the one that failed have error 0, those after it -2."""
    a = t.client("A")
    a.multi(create("~/n", b"old"), create("~/n/child"), create("~/e", flags=EPHEMERAL),
            create("~/closed", acl=[(ADMIN, "world", "anyone")]))
    for failing in [create("~/n"), create("~/none/x"), create("~/e/x"), create("~/n/"),
                    create("~/x", acl=[]),
                    create("~/closed/x"), create("~/new"), delete("~/none"), delete("~/n"),
                    delete("~/e", 3),
                    put("~/none"), put("~/n", b"x", 0), put("~/closed"), check("~/none"),
                    check("~/n", 0),
                    check("~/closed")]:
        a.multi(create("~/new", flags=EPHEMERAL), put("~/n", b"new"), failing, delete("~/e"),
                check("~/none"))
    a.multi(check("~/none"))
    a.multi(delete("~/e"), delete("~/e"))
    a.multi(create("~/p"), create("~/p/c"), delete("~/p"))
    a.multi(create("~/p", flags=EPHEMERAL), create("~/p/c"))
    a.children2("~")
    a.get("~/n")
    a.ephemerals()


@scenario
def multi_watches(t):
    """Events come in the order of the parts, none for a multi that failed."""
    a, w = t.client("A"), t.client("W")
    a.multi(create("~/x"), create("~/y"))
    w.get("~/x", True)
    w.get("~/y", True)
    w.exists("~/z", True)
    w.children("~", True)
    a.multi(put("~/x"), delete("~/y"), check("~/none"))
    a.multi(check("~/x", 0))
    w.told()
    a.multi(put("~/y"), create("~/z"), delete("~/z"), delete("~/x"), put("~/y"))
    w.told()
    w.add_watch("~", recursive=True)
    a.multi(put("~/y"), create("~/z"), put("~/z"), delete("~/z"), put("~/y"))
    w.told()


@scenario
def multi_reads(t):
    """Each part has its own result. It sets no watches, whatever it is asked."""
    a, b = t.client("A"), t.client("B")
    a.multi(create("~/a", b"1"), create("~/a/b", None),
            create("~/closed", acl=[(WRITE, "world", "anyone")]))
    a.multi_read()
    a.multi_read(get("~/a"), children("~/a"), get("~/a/b"), children("~/a/b"))
    a.multi_read(get("~/none"), get("~/a"), children("~/none"), get("~/closed"),
                 children("~/closed"), children("~"))
    a.multi_read(get("~/a", True), children("~/a", True))
    b.multi(put("~/a"), delete("~/a/b"))
    a.told()


@scenario
def odd_multi_mixed(t):
    a = t.client("A")
    a.create("~/n")
    a.multi_read(put("~/n"))
    a.multi_read(exists("~/n"))
    a.get("~/n")
