"""Steps with a token, for scenarios with access control.

Reports and the recording show the token after the request: `GET /v1/kv/a | reader`.
"""

import copy
import json

from steps import PUT, flat, scenario

MANAGER = "c0ffee00-1111-4222-8333-444444444444"  # the secret of the initial management token
WRONG = "bad00bad-1111-4222-8333-444444444444"  # matches no token
ANONYMOUS = "00000000-0000-0000-0000-000000000002"
GLOBAL = "00000000-0000-0000-0000-000000000001"


def settings(**acl):
    """Returns the settings of a server with access control."""
    return {
        "acl": {
            "enabled": True,
            "default_policy": "deny",
            "tokens": {"initial_management": MANAGER},
            **acl,
        }
    }


def closed(name, *steps, config=None):
    """Declares a scenario for a default-deny server."""
    scenario(name, *steps, config=config or settings())


def by(who, *steps):
    """Runs the steps with a token: "manager", one created by token(), or None."""
    result = []
    for step in flat(steps):
        step = copy.copy(step)
        if who:
            secret = {"manager": MANAGER, "wrong": WRONG}.get(who, f"<{who}>")
            step.headers = {**step.headers, "X-Consul-Token": secret}
        step.request += f" | {who or 'no token'}"
        result.append(step)
    return result


def one(who, step):
    return by(who, step)[0]


def manager(*steps):
    return by("manager", *steps)


def waits(step, change):
    """A blocking step, and a second step that runs half a second later."""
    step.meanwhile = change
    step.request += f" | meanwhile {change.request}"
    if change.meanwhile:
        step.request += f", then {change.meanwhile.request}"
    return step


def policy(name, rules, **more):
    return PUT("/v1/acl/policy", {"Name": name, "Rules": rules, **more}, save={f"p_{name}": "ID"})


def token(name, rules=None, **more):
    """Creates a token and a policy, both known as `name` in later steps."""
    body = {"Description": name, **more}
    if rules:
        body["Policies"] = [{"Name": name}]
    made = PUT("/v1/acl/token", body, save={name: "SecretID", f"{name}_id": "AccessorID"})
    return manager([policy(name, rules)] if rules else [], made)


def sent(*steps):
    """Returns the steps with their headers included in the recording."""
    result = []
    for step in flat(steps):
        step = copy.copy(step)
        step.request += "".join(
            f" {name}: {value if len(value) < 100 else value[:9] + '...'}"
            for name, value in step.headers.items()
        )
        result.append(step)
    return result


def names(text):
    """Reduces a response to its field names, or to the names of its entries."""
    value = json.loads(text)
    if not isinstance(value, list):
        return sorted(value)
    found = [one.get("Name") or one.get("Node") or one.get("Datacenter") for one in value]
    return sorted({one["Node"] if isinstance(one, dict) else one for one in found})


def asks(*questions):
    """Queries internal/acl/authorize; each query is "resource segment access"."""
    return [
        dict(zip(("Resource", "Segment", "Access"), question.split(" ")))
        for question in questions
    ]


def rights(*pairs):
    return "".join(
        f'{kind} "{name}" {{ policy = "{access}" }}\n'
        for kind, name, access in (pair.split(" ") for pair in pairs)
    )


def op(verb, key, value=None, **more):
    extra = {"Value": value} if value else {}
    return {"KV": {"Verb": verb, "Key": key, **extra, **more}}


def registered(node, service, **more):
    return PUT("/v1/catalog/register",
        {"Node": node, "Address": "127.0.0.9", "Service": {"Service": service, "Port": 80},
            "Checks": [{"CheckID": f"{node}-node", "Name": "node", "Status": "passing"},
                {"CheckID": f"{node}-{service}", "Name": service, "ServiceID": service,
                    "Status": "passing"}], **more})


NODES = [registered("x1", "web"), registered("x2", "db")]
QUERY = {"Service": {"Service": "web"}}
KEYS = ("app", "app/a", "app/db/password", "app/db/user", "app/secret/x", "other")
FILL = PUT("/v1/txn", [op("delete-tree", "")] + [op("set", key, "dg==") for key in KEYS])
