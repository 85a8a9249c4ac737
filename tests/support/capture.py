"""Captures loopback traffic between test nodes and classifies each connection as plaintext or TLS.

Needs a network namespace of its own (loopback_only).
"""

import ctypes
import socket
import struct
import threading

ETH_P_IP = 0x0800
SO_ATTACH_FILTER = 26
SO_RCVBUFFORCE = 33
# Enough for the IP and TCP headers and the first payload byte.
SNAP_BYTES = 128
TLS_HANDSHAKE = 0x16

# Classic BPF.
LOAD_HALF, JUMP_EQUAL, RETURN = 0x28, 0x15, 0x06


def filter_for(ports):
    """Builds a filter for TCP packets from or to the ports. Offsets assume no IP options."""
    program = []
    for offset in (20, 22):
        program.append((LOAD_HALF, 0, 0, offset))
        for number, port in enumerate(ports):
            # Jump over the remaining comparisons to the end.
            left = len(ports) - 1 - number
            ahead = left + (1 + len(ports) if offset == 20 else 0) + 1
            program.append((JUMP_EQUAL, ahead, 0, port))
    program += [(RETURN, 0, 0, 0), (RETURN, 0, 0, SNAP_BYTES)]
    return b"".join(struct.pack("HBBI", *line) for line in program)


class Capture:
    """Captures from construction until close()."""

    def __init__(self, ports):
        self.ports = set(ports)
        self.first_bytes = {}  # The first bytes sent by the client, per connection.
        self.clear = []        # Connections that sent plaintext, in order.
        self.tls_packets = 0
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, 0)
        program = filter_for(sorted(self.ports))
        self.program = ctypes.create_string_buffer(program, len(program))
        self.socket.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack(
            "HL", len(program) // 8, ctypes.addressof(self.program)))
        try:
            self.socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
        except PermissionError:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 << 20)
        self.socket.bind(("lo", ETH_P_IP))
        self.socket.settimeout(0.2)
        self.ending = False
        self.thread = threading.Thread(target=self.listen)
        self.thread.start()

    def listen(self):
        while not self.ending:
            try:
                self.take(self.socket.recv(SNAP_BYTES))
            except TimeoutError:
                pass

    def take(self, packet):
        if packet[9] != socket.IPPROTO_TCP:
            return
        source, target = struct.unpack_from("!HH", packet, 20)
        total = struct.unpack_from("!H", packet, 2)[0]
        data_at = 20 + (packet[32] >> 4) * 4
        flags = packet[33]
        caller = (packet[12:16], source) if target in self.ports else (packet[16:20], target)
        port = target if target in self.ports else source
        connection = (*caller, port)
        # A new connection may reuse the ports of an old one.
        if flags & 0x02 and target in self.ports:
            self.first_bytes.pop(connection, None)
        if total <= data_at:
            return
        if target in self.ports:
            self.first_bytes.setdefault(connection, packet[data_at])
        if self.first_bytes.get(connection) == TLS_HANDSHAKE:
            self.tls_packets += 1
        else:
            self.clear.append(connection)

    def close(self):
        self.ending = True
        self.thread.join()
        self.socket.close()
