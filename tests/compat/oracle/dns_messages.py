"""Builds DNS queries and formats response records as text."""

import json
import socket
import struct

DNS_TYPES = {
    "A": 1,
    "NS": 2,
    "CNAME": 5,
    "SOA": 6,
    "PTR": 12,
    "MX": 15,
    "TXT": 16,
    "AAAA": 28,
    "SRV": 33,
    "OPT": 41,
    "AXFR": 252,
    "ANY": 255,
}
DNS_NAMES = {number: name for name, number in DNS_TYPES.items()}
DNS_CODES = {0: "NOERROR", 1: "FORMERR", 2: "SERVFAIL", 3: "NXDOMAIN", 4: "NOTIMP", 5: "REFUSED"}


def dns_question(name, kind, edns, recursion=True):
    flags = 0x0100 if recursion else 0
    message = struct.pack(">HHHHHH", 4711, flags, 1, 0, 0, 1 if edns else 0)
    for label in name.rstrip(".").split("."):
        data = label.encode("utf-8")
        message += bytes([len(data)]) + data
    message += b"\0" + struct.pack(">HH", DNS_TYPES[kind], 1)
    if edns:
        message += b"\0" + struct.pack(">HHIH", DNS_TYPES["OPT"], edns, 0, 0)
    return message


def dns_ask(address, name, kind, tcp, edns):
    question = dns_question(name, kind, edns)
    with socket.socket(socket.AF_INET, socket.SOCK_STREAM if tcp else socket.SOCK_DGRAM) as link:
        link.settimeout(5)
        link.connect(address)
        if not tcp:
            link.send(question)
            return link.recv(65535)
        for _ in range(int(tcp)):
            link.sendall(struct.pack(">H", len(question)) + question)
            answer = b""
            while len(answer) < 2 or len(answer) < 2 + struct.unpack(">H", answer[:2])[0]:
                piece = link.recv(65535)
                if not piece:
                    break
                answer += piece
        return answer[2:]


def dns_name(message, at):
    labels, back = [], None
    while message[at]:
        if message[at] >= 0xC0:
            back = back or at + 2
            at = struct.unpack(">H", message[at : at + 2])[0] & 0x3FFF
            continue
        labels.append(message[at + 1 : at + 1 + message[at]].decode("utf-8", "replace"))
        at += 1 + message[at]
    return ".".join(labels) + ".", back or at + 1


def dns_read(message):
    """Parses a DNS response into one string per record."""
    number, flags, questions, *counts = struct.unpack(">HHHHHH", message[:12])
    at, asked = 12, []
    for _ in range(questions):
        name, at = dns_name(message, at)
        asked.append(name)
        at += 4
    names = [
        name
        for name, bit in (
            ("aa", 0x0400),
            ("tc", 0x0200),
            ("rd", 0x0100),
            ("ra", 0x0080),
            ("ad", 0x20),
        )
        if flags & bit
    ]
    answer = {
        "code": DNS_CODES.get(flags & 15, flags & 15),
        "flags": " ".join(names),
        "question": " ".join(asked),
        "id": number == 4711,
    }
    for section, count in zip(("answer", "authority", "additional"), counts):
        records = []
        for _ in range(count):
            owner, at = dns_name(message, at)
            kind, family, ttl, length = struct.unpack(">HHIH", message[at : at + 10])
            at += 10
            data, end = message[at : at + length], at + length
            if kind == 1:
                text = socket.inet_ntoa(data)
            elif kind == 28:
                text = socket.inet_ntop(socket.AF_INET6, data)
            elif kind in (2, 5, 12):
                text = dns_name(message, at)[0]
            elif kind == 33:
                numbers = " ".join(map(str, struct.unpack(">HHH", data[:6])))
                text = f"{numbers} {dns_name(message, at + 6)[0]}"
            elif kind == 16:
                pieces, inside = [], 0
                while inside < length:
                    pieces.append(
                        json.dumps(
                            data[inside + 1 : inside + 1 + data[inside]].decode("utf-8", "replace")
                        )
                    )
                    inside += 1 + data[inside]
                text = " ".join(pieces)
            elif kind == 6:
                server, after = dns_name(message, at)
                person, after = dns_name(message, after)
                text = f"{server} {person} <serial> " + " ".join(
                    map(str, struct.unpack(">IIII", message[after + 4 : after + 20]))
                )
            elif kind == 41:
                text = f"bytes={family}"
                family, ttl = 1, 0
            else:
                text = data.hex()
            records.append(
                f"{owner} {ttl} {DNS_NAMES.get(kind, kind)} {text}"
                + ("" if family == 1 else f" class {family}")
            )
            at = end
        answer[section] = sorted(records)  # the order is intentionally random
    return answer
