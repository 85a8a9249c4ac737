"""Several datacenters of real servers on loopback, and the network between them.

    with Datacenters(dc1=3, dc2=1) as world:
        world.join("dc2", "dc1")
        world.network.cut("dc1", "dc2")
"""

import asyncio
import collections
import contextlib
import os
import pathlib
import re
import threading

from cluster import Cluster
from server_process import free_address, free_port
from waiting import eventually


def read_sockets():
    """Maps the local and the remote port of each TCP socket to the inodes that have them."""
    sockets = collections.defaultdict(set)
    for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]:
        row = line.split()
        sockets[int(row[1][-4:], 16), int(row[2][-4:], 16)].add(row[9])
    return sockets


def owner_of(inodes, servers):
    """Returns the server whose process has one of these sockets."""
    wanted = {f"socket:[{inode}]" for inode in inodes}
    for server in servers:
        if not server.is_running():
            continue
        with contextlib.suppress(OSError):
            for entry in pathlib.Path(f"/proc/{server.process.pid}/fd").iterdir():
                with contextlib.suppress(OSError):
                    if os.readlink(entry) in wanted:
                        return server
    return None


class Network:
    """Forwards each server's WAN address to its real one, like NAT. Across a cut nothing arrives
    and nothing is refused."""

    def __init__(self):
        self.delay_s = 0  # In each direction.
        self.blocked = set()  # Pairs of sender and receiver.
        self.servers = []
        self._listeners = []
        self._sockets = {}
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    def cut(self, one, other, both_ways=True):
        self.blocked |= {(one, other), (other, one)} if both_ways else {(one, other)}

    def heal(self):
        self.blocked = set()

    def add(self, server, is_reachable=True):
        self.servers.append(server)
        if is_reachable:
            for port in (server.ports["server"], server.ports["serf_wan"]):
                self._run(self._listen(server, port))

    def close(self):
        self._run(self._stop())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def _run(self, coroutine):
        asyncio.run_coroutine_threadsafe(coroutine, self._loop).result()

    async def _stop(self):
        for listener in self._listeners:
            listener.close()
        tasks = asyncio.all_tasks() - {asyncio.current_task()}
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    def _caller_of(self, ports):
        """Reading the sockets takes seconds on a busy machine, so one read serves all connections
        that wait. With a read for each, the servers would redial faster than this accepts."""
        if ports not in self._sockets:
            self._sockets = read_sockets()
        return owner_of(self._sockets.pop(ports, ()), self.servers)

    async def _listen(self, server, port):
        async def accept(reader, writer):
            with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.CancelledError):
                caller = self._caller_of((writer.get_extra_info("peername")[1], port))
                if caller:
                    way = (caller.datacenter, server.datacenter)
                    await self._connect(reader, writer, way, port)

        self._listeners.append(await asyncio.start_server(accept, server.wan_address, port))

    async def _connect(self, reader, writer, way, port):
        await self._until_open(way)
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", port)
        with contextlib.closing(far_writer):
            await asyncio.gather(self._carry(reader, far_writer, way),
                                 self._carry(far_reader, writer, way[::-1]))

    async def _until_open(self, way):
        while way in self.blocked:
            await asyncio.sleep(0.05)

    async def _carry(self, reader, writer, way):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while True:
                data = await reader.read(1 << 20)
                await asyncio.sleep(self.delay_s)
                await self._until_open(way)
                if not data:
                    return
                writer.write(data)
                await writer.drain()


class Datacenter(Cluster):
    """A cluster whose requests and commands use `token`."""

    def __init__(self, name, count=1, config=None, network=None, is_reachable=True):
        self.name, self.network, self.is_reachable = name, network, is_reachable
        self.token = ""
        super().__init__(0, {"datacenter": name, "leave_on_terminate": False, **(config or {})},
                         expect=count)
        for number in range(count):
            self.add(f"{name}-{number}")

    def add(self, node, config=None, data_dir=None):
        server = super().add(node, config, data_dir)
        server.datacenter = self.name
        server.ports["serf_wan"] = free_port()
        server.wan_address = free_address() if self.network else "127.0.0.1"
        server.extra.update(advertise_addr_wan=server.wan_address,
                            addresses={"https": free_address()})
        if self.network:
            self.network.add(server, self.is_reachable)
        return server

    def wan_addresses(self):
        return [f"{one.wan_address}:{one.ports['serf_wan']}" for one in self.members]

    def wait_until_complete(self):
        def is_complete():
            answer = self.call("GET", "/v1/operator/raft/configuration")
            voters = answer.status == 200 and sum(one["Voter"] for one in answer.json()["Servers"])
            return voters == self.expect and all(one.known_leader() for one in self.running())
        eventually(is_complete, f"{self.name} is not complete", self)

    def leader(self):
        return eventually(lambda: next((one for one in self.running()
                                        if one.known_leader() == one.rpc_address), None),
                          f"{self.name} has no leader", self)

    def entrance(self):
        return next((one for one in self.agents if one.is_running()), None) or self.any_running()

    def call(self, method, target, body=None, token=None):
        secret = self.token if token is None else token
        return self.entrance().request(method, target, body,
                                       {"X-Consul-Token": secret} if secret else {})

    def must(self, method, target, body=None, token=None):
        answer = self.call(method, target, body, token)
        assert answer.status == 200, f"{method} {target}: {answer.status} {answer.text()}"
        return answer

    def wait_for(self, target, text=None, status=200, token=None):
        """Repeats a GET until it has this status and, if given, this body."""
        def is_there():
            answer = self.call("GET", target, token=token)
            return answer.status == status and text in (None, answer.text()) and answer
        return eventually(is_there, f"{self.name}: {target} is not {status} {text}", self)

    def run(self, *words):
        return self.entrance().run(*words, environment={"CONSUL_HTTP_TOKEN": self.token},
                                   timeout=120)

    def operate(self, *words):
        done = self.run(*words)
        assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}\n{self.logs()}"
        return done.stdout

    def secure(self):
        printed = self.operate("cluster", "secure", "-yes")
        self.token = re.search(r"CONSUL_HTTP_TOKEN=(\S+)", printed)[1]

    def new_token(self, name, rules, **more):
        self.must("PUT", "/v1/acl/policy", {"Name": name, "Rules": rules})
        return self.must("PUT", "/v1/acl/token", {"Policies": [{"Name": name}], **more}).json()

    def report(self):
        return self.must("GET", "/v1/operator/datacenters").json()

    def wait_for_mirror(self, status):
        def mirror():
            answer = self.call("GET", "/v1/operator/datacenters")
            mirrors = answer.json()["Mirrors"] if answer.status == 200 else []
            return next((one for one in mirrors if one["Status"] == status), None)
        return eventually(mirror, f"no mirror of {self.name} is {status}", self)

    def keys(self, prefix):
        """Returns the flags of the keys below a prefix from one read, or None if it fails."""
        answer = self.call("GET", f"/v1/kv/{prefix}?recurse")
        if answer.status == 404:
            return {}
        return {one["Key"]: one["Flags"] for one in answer.json()} if answer.status == 200 else None


class Datacenters:
    """Keyword arguments name datacenters: with a number of servers, or with a dictionary of
    arguments for Datacenter."""

    def __init__(self, **wanted):
        self.network = Network()
        self.all = {name: Datacenter(name, network=self.network,
                                     **(how if isinstance(how, dict) else {"count": how}))
                    for name, how in wanted.items()}

    def __getitem__(self, name):
        return self.all[name]

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            stack.push(self)
            for datacenter in self.all.values():
                for server in datacenter.members:
                    server.start(wait=False)
            for datacenter in self.all.values():
                datacenter.wait_until_complete()
            stack.pop_all()
        return self

    def __exit__(self, *_):
        with contextlib.ExitStack() as stack:
            stack.callback(self.network.close)
            for datacenter in self.all.values():
                stack.callback(datacenter.close)
                for server in datacenter.running():
                    server.kill()

    def join(self, name, other):
        self[name].members[0].run("join", "-wan", self[other].wan_addresses()[0],
                                  environment={"CONSUL_HTTP_TOKEN": self[name].token}
                                  ).check_returncode()
        self.wait_for_path(name, other)

    def link(self, name, other, *flags):
        token = self[other].operate("cluster", "link-token").strip()
        printed = self[name].operate("cluster", "link", *flags, token)
        self.wait_for_path(name, other)
        return printed

    def wait_for_path(self, name, other):
        """Waits until each server of both has a way to the other datacenter."""
        for here, there in ((name, other), (other, name)):
            for server in self[here].running():
                eventually(lambda one=server, to=there:
                           one.get(f"/v1/status/leader?dc={to}").status == 200,
                           f"{server.node} does not reach {there}", self[here])
