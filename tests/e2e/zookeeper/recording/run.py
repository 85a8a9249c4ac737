"""One scenario while it runs: its clients, its steps, and what makes answers comparable.

What differs between two correct servers is replaced:
  paths     the scenario's own root is "~"; the client's address is "{ip}"
  sessions  an id is the name of the client that opened it
  zxids     "z7" is the zxid in the reply of step 7, a write that succeeded. "z7+1" is the first
            between that and the next write (the end of a session, a container that was removed).
            A write's zxid must be above all that were seen before it was sent. Any other reply's
            must not be below the one before it on the connection, nor below those that it shows.
            An event is "late" if an earlier reply had its zxid already: a client that reconnects
            between the two would never learn of the change.
  times     are near this machine's clock, the same for the same zxid, and never fall as zxids rise
"""

import contextlib
import os
import socket
import struct
import time

import zookeeper_wire as wire
from waiting import NotInTime, eventually

SCENARIOS = {}


def scenario(function=None, *, one_server=False):
    """`one_server`: all its clients use the first endpoint."""
    if function is None:
        return lambda f: scenario(f, one_server=one_server)
    function.one_server = one_server
    SCENARIOS[function.__name__.replace("_", "-")] = function
    return function


class Lost(Exception):
    """The connection was closed, or nothing came."""


class Event:
    def __init__(self, zxid, error, reader, told):
        self.zxid, self.error, self.late = zxid, error, 0 < zxid <= told
        self.kind, self.state, self.path = reader.int32(), reader.int32(), reader.string()


class Answer(dict):
    zxid = zxid_before = 0
    name = "0"


class Client:
    """A connection. Every request is a method: `a.get("~/n")` is `a.do(get("~/n"))`."""

    def __init__(self, run, name):
        self.run, self.name = run, name
        self.socket, self.lost = None, "closed"
        self.session, self.password = 0, bytes(16)
        self.xid = self.zxid = 0
        self.events = []
        self.silent = False  # True: sends no pings while the scenario waits.
        self.last_sent = 0.0

    def __getattr__(self, request):
        return lambda *args, **named: self.do(getattr(wire, request)(*args, **named))

    def send(self, data):
        if self.lost:
            raise Lost(self.lost)
        self.last_sent = time.monotonic()
        try:
            self.socket.sendall(data)
        except OSError:
            pass  # Replies may still be waiting; reading finds the end.

    def receive(self, size):
        data = bytearray()
        while len(data) < size and not self.lost:
            try:
                piece = self.socket.recv(min(size - len(data), 1 << 20))
                self.lost = None if piece else "closed"
                data += piece
            except TimeoutError:
                self.lost = "no answer"
            except OSError:
                self.lost = "closed"
        if self.lost:
            raise Lost(self.lost)
        return bytes(data)

    def frame(self):
        return wire.Reader(self.receive(struct.unpack(">I", self.receive(4))[0]))

    def connect(self, timeout, session, password, zxid, flag, version, behind):
        self.socket, self.lost = self.run.dial(), None
        self.send(wire.buffer(struct.pack(">iqiq", version, zxid, timeout,
                                          session) + wire.buffer(password) + flag)
                  + behind)
        r = self.frame()
        version, granted, self.session = r.unpack(">iiq")
        self.password = r.buffer()
        if self.session:
            self.run.sessions.setdefault(self.session, self.name)
        kind = ("zeros" if not any(self.password)
                else "the same" if self.password == password else "new")
        return {"version": version, "timeout": granted,
                "session": self.run.sessions.get(self.session, 0),
                "password": f"{len(self.password)} bytes, {kind}", "then": r.data[r.at:].hex()}

    def encode(self, request):
        self.xid += request.xid is None
        xid = request.xid or self.xid
        return xid, wire.buffer(struct.pack(">ii", xid, request.opcode) + request.body(self.run))

    def reply(self, request, xid):
        """Events that arrive before it are kept in self.events."""
        answer = Answer()
        try:
            while True:
                r = self.frame()
                got_xid, answer.zxid, error = r.unpack(">iqi")
                if got_xid != wire.EVENT_XID:
                    break
                self.events.append(Event(answer.zxid, error, r, self.zxid))
            answer.zxid_before, self.zxid = self.zxid, max(self.zxid, answer.zxid)
            answer["err"] = wire.ERRORS.get(error, error)
            if got_xid != xid:
                answer["xid"] = f"{got_xid} instead of {xid}"
            elif error == 0:
                answer.update(request.read(r))
            if r.left():
                answer["more"] = wire.short(r.data[r.at:])
        except Lost as lost:
            answer["err"] = str(lost)
        except struct.error:
            answer["err"] = "the reply is too short"
        return answer

    def quietly(self, request):
        """Without a step."""
        xid, data = self.encode(request)
        if not self.lost:
            self.send(data)
        return self.reply(request, xid)

    def do(self, request, **how):
        return self.pipeline([request], **how)[0]

    def pipeline(self, requests, *, piece=None, any_order=False, only=None):
        """Sends all, then reads the replies; each is a step. `piece`: bytes per write.
        `any_order`: of the events. `only`: gives what is to be recorded of an answer."""
        self.run.turn_of(self)
        encoded = [self.encode(request) for request in requests]
        data = b"".join(data for _, data in encoded)
        for at in range(0, len(data), piece or len(data)):
            if not self.lost:
                self.send(data[at:at + (piece or len(data))])
            time.sleep(0.002 if piece else 0)
        return self.collect(requests, [xid for xid, _ in encoded], any_order, only)

    def collect(self, requests, xids, any_order=False, only=None):
        answers, floor = [], self.run.highest
        for request, xid in zip(requests, xids):
            answer = self.reply(request, xid)
            answer.name = f"step{len(self.run.steps) + 1}"
            got = dict(only(answer) if only else answer)
            if answer["err"] not in ("closed", "no answer"):
                got["zxid"] = self.judge_zxid(request, answer, floor)
                floor = max(floor, answer.zxid)
            self.step(request.text + (" (pipelined)" if len(requests) > 1 else ""), got, any_order)
            answers.append(answer)
        self.run.highest = floor
        return answers

    def judge_zxid(self, request, answer, floor):
        if request.opcode in (100, 102) or answer["err"] == "Unimplemented":
            return "any"  # ZooKeeper answers these beside its queue, with 0.
        parts = [answer, *answer.get("results", [])]
        if request.changes and answer["err"] == "ok" and all(p.get("type") != -1 for p in parts):
            name = self.run.writes.setdefault(answer.zxid, f"z{len(self.run.steps) + 1}")
            return name if answer.zxid > floor else "not above earlier ones"
        shown = [z for p in parts if "stat" in p for z in (p["stat"].mzxid, p["stat"].pzxid)]
        return "ok" if answer.zxid >= max([answer.zxid_before, *shown]) else "behind"

    def step(self, text, got, any_order=False):
        if self.events:
            order = (lambda e: (e.zxid, e.path, e.kind)) if any_order else (lambda e: 0)
            got["events_before"], self.events = sorted(self.events, key=order), []
        self.run.note(f"{self.name}: {text}", got)

    def told(self, any_order=False):
        """A step that shows the events so far: none may come after the reply to a sync."""
        return self.do(wire.sync(), any_order=any_order)

    def pushed(self, count):
        """Waits for events without sending anything."""
        try:
            while len(self.events) < count:
                r = self.frame()
                self.events.append(Event(*r.unpack(">iqi")[1:], r, self.zxid))
        except (Lost, struct.error):
            pass
        self.step(f"waits for {count} events, sending nothing", {})

    def ends(self):
        """A step that shows whether the server closes the connection."""
        try:
            while True:
                self.frame()
        except Lost as lost:
            self.run.note(f"{self.name}: waits for the end of the connection",
                          {"connection": str(lost)})

    def drop(self):
        """Closes the socket, not the session."""
        if self.socket:
            self.socket.close()
        self.lost = "closed"


class Run:
    def __init__(self, endpoints, patience):
        self.endpoints, self.patience = endpoints, patience
        self.root = "/oracle-" + os.urandom(4).hex()
        self.ip = ""
        self.steps, self.clients = [], []
        self.sessions, self.writes, self.others, self.times = {}, {}, {}, {}
        self.highest = self.dialled = 0
        self.last_client = None
        self.keeper = Client(self, "keeper")  # Makes the root and removes it.

    def expand(self, path):
        if isinstance(path, bytes):
            return self.root.encode() + path[1:] if path.startswith(b"~") else path
        return self.root + path[1:] if path and path.startswith("~") else path

    def dial(self):
        """Each connection goes to the next endpoint."""
        connection = socket.create_connection(self.endpoints[self.dialled % len(self.endpoints)],
                                              self.patience)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.dialled += 1
        self.ip = connection.getsockname()[0]
        return connection

    def turn_of(self, client):
        """Another server may be behind, and is allowed to be."""
        if len(self.endpoints) > 1 and client is not self.last_client:
            client.quietly(wire.sync())
        self.last_client = client

    def note(self, text, got):
        self.steps.append((text, got))

    def client(self, name, timeout=40000, *, resume=None, session=None, password=None, zxid=0,
               flag=b"\0", version=0, first=(), quiet=False):
        """Connects. `resume`: the client whose session it takes. `flag`: the byte "read-only is
        fine", which old clients leave out. `first`: requests sent with the handshake."""
        client = Client(self, name)
        self.clients.append(client)
        text = f"{name}: connect timeout={timeout}" + (f" resume={resume.name}" if resume else "")
        text += "".join(f" {k}={v}" for k, v, usual in [
            ("session", session, None), ("password", wire.short(password), None), ("zxid", zxid, 0),
            ("readOnly", flag.hex() or "absent", "00"), ("version", version, 0)] if v != usual)
        session = session or (resume.session if resume else 0)
        password = password if password is not None else resume.password if resume else bytes(16)
        encoded = [client.encode(request) for request in first]
        got = {}

        def is_answered():
            nonlocal got
            try:
                got = client.connect(timeout, session, password,
                                     zxid or (resume.zxid if resume else 0),
                                     flag, version, b"".join(data for _, data in encoded))
            except Lost as lost:
                got = {"err": str(lost)}
            return "err" not in got

        # A server that is behind the client says nothing. It catches up with any zxid but one that
        # the scenario has made up.
        if not is_answered() and resume and not zxid and len(self.endpoints) > 1:
            with contextlib.suppress(NotInTime):
                eventually(is_answered)
        if not quiet:
            self.note(text, got)
        client.collect(first, [xid for xid, _ in encoded])
        return client

    def word(self, word):
        with self.dial() as connection:
            connection.sendall(word.encode())
            text = b""
            try:
                while piece := connection.recv(65536):
                    text += piece
            except ConnectionResetError:
                pass
        return text.decode()

    def wait(self, seconds, until=lambda: False):
        """Keeps sessions alive meanwhile. True if `until` came true."""
        def is_over():
            if until():
                return True
            for client in self.clients:
                if not (client.lost or client.silent) and time.monotonic() - client.last_sent > 0.8:
                    client.quietly(wire.ping())
            return False

        try:
            return eventually(is_over, deadline_s=seconds)
        except NotInTime:
            return False

    def gone(self, client, path, seconds):
        """A step: the node goes by itself within that time."""
        went = self.wait(seconds, lambda: client.quietly(wire.exists(path))["err"] != "ok")
        self.note(f"{path} goes within {seconds} s", {"gone": went})

    def play(self, function):
        """The steps as the recording has them."""
        try:
            self.keeper = self.client("keeper", quiet=True)
            made = self.keeper.quietly(wire.create("~"))
            if made["err"] != "ok":
                raise Lost(f"the root cannot be created: {made['err']}")
            self.highest, self.writes[made.zxid] = made.zxid, "z0"
            function(self)
        except Exception as error:  # noqa: BLE001 - The missing steps count as different.
            self.note("the scenario broke off", {"why": repr(error)})
        self.clean_up()
        self.plain([got for _,
                    got in self.steps])  # Finds all zxids, so that they can be counted in order.
        return [{"step": number, "do": text, "got": self.plain(got)}
                for number, (text, got) in enumerate(self.steps, 1)]

    def clean_up(self):
        def remove(path):
            for child in keeper.quietly(wire.children(path)).get("children") or []:
                remove(f"{path}/{child}")
            keeper.quietly(wire.delete(path))

        keeper = self.keeper
        for client in self.clients[:0:-1]:
            client.quietly(wire.close_session())
            client.drop()
        keeper.quietly(wire.sync())
        remove("~")
        keeper.quietly(wire.close_session())
        keeper.drop()

    def zxid_name(self, zxid):
        if zxid <= 0 or zxid in self.writes:
            return self.writes.get(zxid, zxid)
        below = max((z for z in self.writes if z < zxid), default=None)
        if below is None:
            return "older"
        between = self.others.setdefault(below, set())
        between.add(zxid)
        return f"{self.writes[below]}+{sum(z <= zxid for z in between)}"

    def time_fault(self, zxid, millis):
        if abs(millis / 1000 - time.time()) > 3600:
            return f" time {millis} is not now"
        if self.times.setdefault(zxid, millis) != millis:
            return " two times for one zxid"
        return " time falls" if any(z < zxid and t > millis for z, t in self.times.items()) else ""

    def plain(self, value):
        if isinstance(value, wire.Stat):
            s, name = value, self.zxid_name
            return (f"c={name(s.czxid)} m={name(s.mzxid)} p={name(s.pzxid)} v={s.version} "
                    f"cv={s.cversion} av={s.aversion} owner={self.sessions.get(s.owner, s.owner)} "
                    f"len={s.length} n={s.children}"
                    + self.time_fault(s.czxid, s.ctime) + self.time_fault(s.mzxid, s.mtime))
        if isinstance(value, wire.Acl):
            value = f"{value.perms} {value.scheme}:{value.id}"
        if isinstance(value, bytes):
            value = wire.short(value)
        if isinstance(value, Event):
            odd = "" if (value.state,
                         value.error) == (3, 0) else f" state={value.state} err={value.error}"
            return (f"{wire.EVENTS.get(value.kind, value.kind)} {self.plain(value.path)} "
                    f"{self.zxid_name(value.zxid)}{odd}{' late' * value.late}")
        if isinstance(value, dict):
            return {key: self.plain(item) for key, item in value.items()}
        if isinstance(value, list):
            items = [self.plain(item) for item in value]
            return items if len(items) <= 40 else [len(items), items[0], items[-1],
                                                   wire.short(repr(items))]
        if isinstance(value, str):
            value = value.replace(self.root, "~").replace("ip:" + self.ip, "ip:{ip}")
            return wire.short(value) if len(value) > 200 else value
        return value
