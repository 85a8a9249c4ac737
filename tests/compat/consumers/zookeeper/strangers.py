"""Tries to read protected data without credentials, until it is ended.

    strangers.py FOLDER HOST...

FOLDER has ca.crt, and stranger.crt and stranger.key, which the CA has signed for a name that is no
user of etcd. It prints "refused" once for each kind of attempt, and "OPEN" whenever one succeeds.
"""

import json
import pathlib
import ssl
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "support"))

from http_client import request
from zookeeper_client import ZooKeeper, ZooKeeperError

FOLDER = pathlib.Path(sys.argv[1])
ALL_KEYS = json.dumps({"key": "AA==", "range_end": "AA==", "limit": 1})


def fetch(address, method, path, body=None, tls=None):
    answer = request(address, method, path, body, tls=tls, timeout=5)
    return answer.body if answer.status == 200 else b""


def reads_etcd(host, certified):
    tls = ssl.create_default_context(cafile=FOLDER / "ca.crt")
    if certified:
        tls.load_cert_chain(FOLDER / "stranger.crt", FOLDER / "stranger.key")
    return b'"kvs"' in fetch(f"{host}:2379", "POST", "/v3/kv/range", ALL_KEYS, tls)


def reads_znode(host):
    with ZooKeeper(f"{host}:2181") as client:
        try:
            # Kafka's ACL keeps this node from all others.
            return client.children("/kafka/config/users") is not None
        finally:
            client.close()


def reads_backup(host):
    return fetch(f"{host}:8500", "GET", "/v1/snapshot")


ATTEMPTS = {"etcd": lambda host: reads_etcd(host, False),
            "etcd with a certificate": lambda host: reads_etcd(host, True),
            "ZooKeeper": reads_znode, "backup": reads_backup}


def main():
    refused = set()
    while True:
        for host in sys.argv[2:]:
            for name, attempt in ATTEMPTS.items():
                try:
                    is_open = attempt(host)
                except ConnectionRefusedError:
                    continue
                except (OSError, ZooKeeperError):
                    is_open = False
                if is_open or name not in refused:
                    print("OPEN" if is_open else "refused", name, host, flush=True)
                refused.add(name)
        time.sleep(0.3)


if __name__ == "__main__":
    main()
