"""What several scenarios use."""

import random

from zookeeper_wire import (EPHEMERAL, EPHEMERAL_SEQUENTIAL, OPEN, PERSISTENT, SEQUENTIAL,
                            add_watch, check, children, children2, close_session, count_below,
                            create, create2, delete, digest_id, ephemerals, exists, get, multi,
                            multi_read, put, remove_watches, sasl, sasl_fields, sasl_response,
                            set_acl)

ALICE, BOB = digest_id("alice:secret"), digest_id("bob:pass:word")


def login(client, user, password):
    """SASL, in two steps."""
    def offered(answer):
        fields = sasl_fields(answer.get("token"))
        return {"err": answer["err"], **{name: fields.get(name) for name in ("realm", "algorithm")}}

    def proven(answer):
        fields = sasl_fields(answer.get("token"))
        return {"err": answer["err"], "proof": fields.get("rspauth") == proof}

    challenge = client.do(sasl(b""), only=offered).get("token")
    response, proof = sasl_response(challenge, user, password)
    client.do(sasl(response), only=proven)


def mixed_walk(t, seed, rounds=150):
    """Three clients do anything to a few nodes. No choice depends on an answer."""
    dice = random.Random(seed)

    def pick(*choices):
        # Only random() is the same in every Python.
        return choices[int(dice.random() * len(choices))]

    def path():
        return pick("~/a", "~/a", "~/b", "~/b", "~/a/x", "~/a/y", "~/b/x", "~/a/x/z")

    def write():
        where, version, data = path(), pick(-1, -1, -1, 0, 1), pick(b"", None, b"1", b"22")
        flags = pick(PERSISTENT, PERSISTENT, PERSISTENT,
                     EPHEMERAL) if where.count("/") > 1 else PERSISTENT
        return pick(create(where, data, flags), create2(where, data, flags),
                    put(where, data, version),
                    put(where, data, version), delete(where, version), delete(where, version),
                    create2(pick("~/", "~/b/s"), data, pick(SEQUENTIAL, EPHEMERAL_SEQUENTIAL)))

    def anything():
        where, watch = path(), pick(True, True, False)
        rare = pick(add_watch(where), add_watch(where, True),
                    remove_watches(where, pick(1, 2, 3, 3, 4, 5)),
                    set_acl(where, OPEN, pick(-1, 0)), count_below("~"), ephemerals(),
                    multi_read(get(where), children(path())))
        return pick(write(), write(), write(), write(),
                    multi(write(), pick(write(), check(where)), write()),
                    get(where, watch), exists(where, watch), children2(pick(where, "~"), watch),
                    rare, rare)

    clients = [t.client(name) for name in "ABC"]
    for number in range(rounds):
        i = pick(0, 1, 2)
        if number % 50 == 49:
            for client in clients:
                client.told()
            clients[i].do(close_session(), any_order=True)
            clients[i] = t.client(f"{'ABC'[i]}{number}")
            for client in clients:
                client.told(any_order=True)
        else:
            clients[i].pipeline([anything() for _ in range(pick(1, 1, 1, 1, 3))])
    for client in clients:
        client.children2("~")
