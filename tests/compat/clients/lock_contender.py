"""One contender for the lock `fight/lock`: acquires, enters the critical section, leaves, releases.

It appends a line to a journal for each event: `<monotonic ns> <pid> enter|leave <fence>`. It
follows the rule of leases: it works only while less than one TTL has passed since it sent the last
renewal that was acknowledged.
"""

import json
import os
import random
import sys
import time

from http_client import request

TTL_S = 1.0


def call(port, method, target, body=None):
    """The answer if its status is 200, otherwise None."""
    try:
        answer = request(f"127.0.0.1:{port}", method, target, body, timeout=10)
    except OSError:
        return None
    return answer if answer.status == 200 else None


def write(journal, word, fence):
    os.write(journal, f"{time.monotonic_ns()} {os.getpid()} {word} {fence}\n".encode())


def open_session(port):
    body = json.dumps({"Name": "contender", "TTL": f"{TTL_S}s", "LockDelay": "0s", "Checks": []})
    while True:
        sent = time.monotonic()
        answer = call(port, "PUT", "/v1/session/create", body)
        if answer:
            return answer.json()["ID"], sent
        time.sleep(0.05)


def work(port, journal, chance):
    session, renewed = open_session(port)
    while True:
        sent = time.monotonic()
        answer = call(port, "PUT", f"/v1/session/renew/{session}")
        if not answer:
            session, renewed = open_session(port)
            continue
        renewed = sent
        answer = call(port, "PUT", f"/v1/kv/fight/lock?acquire={session}", str(os.getpid()))
        if not answer or answer.body.strip() != b"true":
            time.sleep(0.02)
            continue
        if time.monotonic() - renewed > TTL_S / 2:
            continue  # Too late to finish the critical section within the lease.
        fence = answer.headers["X-Conclave-Fence"]
        write(journal, "enter", fence)
        time.sleep(chance.uniform(0.01, TTL_S / 4))
        write(journal, "leave", fence)
        call(port, "PUT", f"/v1/kv/fight/lock?release={session}")


if __name__ == "__main__":
    descriptor = os.open(sys.argv[2], os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
    work(int(sys.argv[1]), descriptor, random.Random(int(sys.argv[3])))
