"""Auth methods, binding rules and logins.

jwt.json has public keys and signed tokens, which expire in 2100. The private keys were discarded.
"""

import json
import pathlib

from acl_steps import by, closed, manager, policy, token
from steps import DELETE, GET, POST, PUT

JWT = json.loads(pathlib.Path(__file__).with_name("jwt.json").read_text(encoding="utf-8"))
KEY = JWT["keys"]["rsa"]


def method(name, kind="jwt", config=None, **more):
    """Creates an auth method; the public key is shown by name."""
    body = {"Name": name, "Type": kind, "Config": config, **more}
    step = PUT("/v1/acl/auth-method", body)
    short = json.dumps(body, ensure_ascii=False)
    for kept, key in JWT["keys"].items():
        short = short.replace(json.dumps(key), json.dumps(f"<{kept} key>"))
    step.request = f"PUT /v1/acl/auth-method {short}"
    return step


def login(name, who, save=None, **more):
    """Signs in with one of the tokens of jwt.json."""
    step = POST("/v1/acl/login",
        {"AuthMethod": name, "BearerToken": JWT["tokens"].get(who, who), **more}, save=save or {})
    step.request = f"POST /v1/acl/login {name} {who} {json.dumps(more) if more else ''}".strip()
    return step


CLAIMS = {"ClaimMappings": {"sub": "user", "team": "team", "/place/room": "room", "level": "level",
    "on": "on"}, "ListClaimMappings": {"groups": "groups"}}

closed("acl: auth methods",
    manager(
        GET("/v1/acl/auth-methods"),
        [PUT("/v1/acl/auth-method", body) for body in (
            "{", {}, {"Name": "m"}, {"Type": "jwt"}, {"Name": "m", "Type": "other"},
            {"Name": "m", "Type": "oidc"}, {"Name": "m", "Type": "jwt"}, {"Name": "a b",
                "Type": "jwt"}, {"Name": "m", "Type": "jwt", "Config": {}},
            {"Name": "m", "Type": "jwt", "Config": {"Unknown": 1}},
            {"Name": "m", "Type": "jwt", "Config": {"JWTValidationPubKeys": ["nonsense"]}},
            {"Name": "m", "Type": "kubernetes"}, {"Name": "m", "Type": "jwt", "Unknown": 1})],
        [method("m", config={"JWTValidationPubKeys": [KEY], **more}) for more in (
            {"JWTSupportedAlgs": ["XX"]}, {"JWTSupportedAlgs": ["HS256"]},
            {"BoundAudiences": "consul"}, {"ClaimMappings": {"a": "x", "b": "x"}},
            {"ClaimMappings": {"a": "x y"}}, {"JWKSURL": "http://127.0.0.1:28999/keys"},
            {"ExpirationLeeway": "nonsense"}, {"ExpirationLeeway": "5s"})],
        [method("m", config={"JWTValidationPubKeys": [KEY]}, **more) for more in (
            {"MaxTokenTTL": "30s"}, {"MaxTokenTTL": "25h"}, {"MaxTokenTTL": "x"},
            {"TokenLocality": "x"}, {"TokenLocality": "global"}, {"TokenLocality": "local"})],
        method("full", config={"JWTValidationPubKeys": [KEY, JWT["keys"]["ec"]],
                "BoundIssuer": "issuer", "BoundAudiences": ["consul"],
                "JWTSupportedAlgs": ["RS256", "ES256"], "ExpirationLeeway": 5000000000, **CLAIMS},
            DisplayName="Full", Description="d", MaxTokenTTL="5m"),
        GET("/v1/acl/auth-methods"),
        GET("/v1/acl/auth-method/full"),
        GET("/v1/acl/auth-method/none"),
        GET("/v1/acl/auth-method/"),
        GET("/v1/acl/auth-method"),
        PUT("/v1/acl/auth-method/full", {"Description": "only this"}),
        PUT("/v1/acl/auth-method/full", {"Type": "kubernetes"}),
        PUT("/v1/acl/auth-method/full", {"Name": "other", "Type": "jwt"}),
        PUT("/v1/acl/auth-method/none", {"Type": "jwt", "Config": {}}),
        method("full", config={"JWTValidationPubKeys": [KEY]}),
        GET("/v1/acl/auth-method/full"),
        DELETE("/v1/acl/auth-method/none"),
        DELETE("/v1/acl/auth-method/full"),
        DELETE("/v1/acl/auth-method/full"),
        DELETE("/v1/acl/auth-method/")))

closed("acl: binding rules",
    manager(
        GET("/v1/acl/binding-rules"),
        method("m", config={"JWTValidationPubKeys": [KEY], **CLAIMS}),
        [PUT("/v1/acl/binding-rule",
                {"AuthMethod": "m", "BindType": "role", "BindName": "r", **more}) for more in (
            {"AuthMethod": ""}, {"AuthMethod": "none"}, {"BindType": ""}, {"BindType": "policy"},
            {"BindType": "service"}, {"BindType": "node"}, {"BindName": ""}, {"BindName": "a b"},
            {"BindName": "${value.team}"}, {"BindName": "${value.none}"}, {"BindName": "${"},
            {"BindName": "x-${value.team}-${value.user}"}, {"BindName": "${list.groups}"},
            {"BindName": "${serviceaccount.name}"}, {"Selector": "value.team == dev"},
            {"Selector": 'value.team == "dev" and "admins" in list.groups'},
            {"Selector": "value.none == dev"}, {"Selector": "nonsense"}, {"Selector": "value.team"},
            {"Selector": "list.groups is empty"}, {"Selector": "list.groups == a"},
            {"Selector": "value.team matches `^d.*`"}, {"Selector": "not value.team == dev"},
            {"Unknown": 1}, {"ID": "aaaaaaaa-1111-4222-8333-444444444444"})],
        PUT("/v1/acl/binding-rule", "{"),
        PUT("/v1/acl/binding-rule", {"AuthMethod": "m", "BindType": "role", "BindName": "r",
            "Description": "d"}, save={"rule": "ID"}),
        GET("/v1/acl/binding-rule/<rule>"),
        GET("/v1/acl/binding-rule/aaaaaaaa-1111-4222-8333-444444444444"),
        GET("/v1/acl/binding-rule/nonsense"),
        GET("/v1/acl/binding-rule/"),
        GET("/v1/acl/binding-rules?authmethod=m", unordered=True),
        GET("/v1/acl/binding-rules?authmethod=none"),
        PUT("/v1/acl/binding-rule/<rule>", {"BindName": "new"}),
        PUT("/v1/acl/binding-rule/<rule>", {"BindType": "service", "BindName": "new"}),
        PUT("/v1/acl/binding-rule/<rule>", {"AuthMethod": "x", "BindType": "role",
            "BindName": "new"}),
        PUT("/v1/acl/binding-rule/aaaaaaaa-1111-4222-8333-444444444444", {"BindName": "new"}),
        DELETE("/v1/acl/binding-rule/<rule>"),
        DELETE("/v1/acl/binding-rule/<rule>"),
        DELETE("/v1/acl/binding-rule/nonsense"),
        DELETE("/v1/acl/auth-method/m"),
        GET("/v1/acl/binding-rules")))

closed("acl: login",
    manager(
        method("m", config={"JWTValidationPubKeys": [KEY], "BoundIssuer": "issuer",
            "BoundAudiences": ["consul"], **CLAIMS}),
        policy("a", 'key_prefix "" { policy = "write" }'),
        PUT("/v1/acl/role", {"Name": "role-dev", "Policies": [{"Name": "a"}]})),
    by(None,
        login("m", "alice"),
        login("none", "alice"),
        login("m", ""),
        login("m", "nonsense"),
        login("", "alice"),
        POST("/v1/acl/login", "{"),
        POST("/v1/acl/login", {}),
        POST("/v1/acl/login"),
        PUT("/v1/acl/login", {}),
        GET("/v1/acl/login")),
    manager(
        PUT("/v1/acl/binding-rule", {"AuthMethod": "m", "BindType": "role",
            "BindName": "role-${value.team}", "Selector": 'value.team != ""'}),
        PUT("/v1/acl/binding-rule", {"AuthMethod": "m", "BindType": "service",
            "BindName": "${value.user}", "Selector": "admins in list.groups"}),
        PUT("/v1/acl/binding-rule", {"AuthMethod": "m", "BindType": "node",
            "BindName": "${value.room}", "Selector": "value.user == bob"})),
    by(None, [login("m", who, save={f"s_{who}": "SecretID"}) for who in JWT["tokens"]]),
    by(None, login("m", "alice", save={"in": "SecretID", "in_id": "AccessorID"},
        Meta={"host": "h1", "b": "2"}), login("m", "alice", Meta={"k": 5}),
        login("m", "alice", Unknown=1)),
    manager(login("m", "alice")),
    by("in", GET("/v1/acl/token/self"), GET("/v1/kv/?keys"), PUT("/v1/kv/a", "x"),
        login("m", "alice"), PUT("/v1/acl/token/<in_id>/clone", {})),
    manager(GET("/v1/acl/tokens?authmethod=m", unordered=True),
        PUT("/v1/acl/token/<in_id>", {"Description": "changed"}),
        PUT("/v1/acl/token/<in_id>", {"AuthMethod": "m", "Local": True, "Description": "changed"}),
        PUT("/v1/acl/token/<in_id>/clone", {})),
    by("in", POST("/v1/acl/logout"), POST("/v1/acl/logout"), GET("/v1/kv/?keys")),
    by(None, POST("/v1/acl/logout"), PUT("/v1/acl/logout")),
    manager(POST("/v1/acl/logout")),
    token("plain"),
    by("plain", POST("/v1/acl/logout")),
    manager(DELETE("/v1/acl/auth-method/m"), GET("/v1/acl/tokens", unordered=True)))

closed("acl: login, tokens that end",
    manager(method("m", config={"JWTValidationPubKeys": [KEY]}, MaxTokenTTL="1m",
            TokenLocality="global"),
        PUT("/v1/acl/binding-rule", {"AuthMethod": "m", "BindType": "service", "BindName": "web"})),
    by(None, login("m", "alice"),
        login("m", "no_audience", save={"in": "SecretID", "in_id": "AccessorID"})),
    by("in", GET("/v1/acl/token/self")),
    manager(PUT("/v1/acl/binding-rule", {"AuthMethod": "m", "BindType": "service",
        "BindName": "Bad ${name"})),
    by("in", POST("/v1/acl/logout")))
