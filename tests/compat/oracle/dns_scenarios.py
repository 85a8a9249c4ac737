"""DNS scenarios."""

from catalog_scenarios import FEW, register
from steps import DNS, PAUSE, POST, scenario

NAMED = [FEW,
    register({"Node": "m4", "Address": "127.0.0.8", "TaggedAddresses": {"wan": "127.0.0.88"},
        "NodeMeta": {"rfc1035-plain": "just text", "k": "v=w"},
        "Service": {"ID": "u", "Service": "under_score", "Port": 90, "Tags": ["under_tag"]}}),
    register({"Node": "m5", "Address": "::5",
        "Service": {"ID": "six", "Service": "six", "Port": 6}}),
    register({"Node": "m6", "Address": "host.example.com",
        "Service": {"ID": "ext", "Service": "ext", "Port": 6}}),
    register({"Node": "dot.ted", "Address": "127.0.0.10",
        "Service": {"ID": "d", "Service": "weighty", "Port": 6, "Address": "127.0.0.11",
            "Weights": {"Passing": 7, "Warning": 3}}}),
    POST("/v1/query", {"Name": "Find.Web", "Service": {"Service": "web"}, "DNS": {"TTL": "10s"}},
        save={"q": "ID"})]

scenario("dns: services",
    NAMED,
    PAUSE(1.1),
    [DNS("web.service.consul", kind)
        for kind in ("A", "AAAA", "SRV", "TXT", "ANY", "SOA", "NS", "MX", "PTR", "CNAME")],
    [DNS(name, "A")
        for name in ("WEB.service.consul", "web.SERVICE.Consul", "v1.web.service.consul",
            "V1.web.service.consul", "blue.web.service.consul", "v3.web.service.consul",
            "web.service.dc1.consul", "web.service.DC1.consul", "web.service.nowhere.consul",
            "web.service.dc1.dc.consul", "none.service.consul", "db.service.consul",
            "six.service.consul", "ext.service.consul", "under_score.service.consul",
            "under_tag.under_score.service.consul", "consul.service.consul",
            "web.service.consul.extra.consul", "service.consul", "_web._tcp.service.consul",
            "_web._v1.service.consul", "_web._udp.service.consul", "_web._tcp.consul",
            "weighty.service.consul", "web.connect.consul", "web.virtual.consul",
            "web.ingress.consul", "a.b.web.service.consul", "web.service.dc1.ns1.consul",
            "web.consul")],
    [DNS(name, "SRV")
        for name in ("_web._tcp.service.consul", "_web._tcp.consul", "_web._v1.service.consul",
            "_web._v1.consul", "_WEB._TCP.service.consul", "_web._tcp.service.dc1.consul",
            "v1.web.service.consul", "six.service.consul", "ext.service.consul",
            "under_score.service.consul", "_under_score._tcp.service.consul",
            "_under_score._under_tag.service.consul", "weighty.service.consul",
            "none.service.consul", "consul.service.consul", "_none._tcp.service.consul")],
    DNS("six.service.consul", "AAAA"),
    DNS("ext.service.consul", "AAAA"),
    DNS("web.service.consul", "A", tcp=True),
    DNS("web.service.consul", "SRV", tcp=True),
    DNS("web.service.consul", "A", edns=4096),
    DNS("web.service.consul", "SRV", edns=4096))

scenario("dns: nodes, addresses, queries",
    NAMED,
    PAUSE(1.1),
    [DNS(name, kind)
        for name in ("m1.node.consul", "m4.node.consul")
        for kind in ("A", "AAAA", "TXT", "ANY", "SRV", "SOA", "NS", "MX")],
    [DNS(name, "A")
        for name in ("M1.node.consul", "m1.node.dc1.consul", "m1.node.nowhere.consul",
            "none.node.consul", "m5.node.consul", "m6.node.consul", "dot.ted.node.consul",
            "n1.node.consul", "node.consul", "m1.node.dc1.dc.consul", "7f000001.addr.consul",
            "7F000001.addr.dc1.consul", "7f0000.addr.consul", "zz000001.addr.consul", "addr.consul",
            "find.web.query.consul", "Find.Web.query.dc1.consul", "<q>.query.consul",
            "none.query.consul", "query.consul", "_find.web._tcp.query.consul", "consul",
            "nothing.consul", "a.b.c.d.consul")],
    DNS("m5.node.consul", "AAAA"),
    DNS("m5.node.consul", "ANY"),
    DNS("m6.node.consul", "ANY"),
    DNS("m6.node.consul", "CNAME"),
    DNS("7f000001.addr.consul", "AAAA"),
    DNS("7f000001.addr.consul", "ANY"),
    DNS("00000000000000000000000000000005.addr.consul", "AAAA"),
    DNS("find.web.query.consul", "SRV"),
    DNS("none.query.consul", "SRV"))

scenario("dns: the zone, and backwards",
    NAMED,
    PAUSE(1.1),
    [DNS("consul", kind) for kind in ("SOA", "NS", "A", "AAAA", "ANY", "TXT", "AXFR")],
    [DNS(name, "PTR")
        for name in ("5.0.0.127.in-addr.arpa", "66.0.0.127.in-addr.arpa", "11.0.0.127.in-addr.arpa",
            "99.9.9.127.in-addr.arpa", "1.0.0.127.in-addr.arpa", "0.127.in-addr.arpa",
            "nonsense.in-addr.arpa",
            "5.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.ip6.arpa",
            "9.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.ip6.arpa")],
    DNS("5.0.0.127.in-addr.arpa", "A"),
    DNS("5.0.0.127.in-addr.arpa", "ANY"),
    DNS("ns.consul", "A"),
    DNS("hostmaster.consul", "A"),
    DNS("example.com", "A"),
    DNS("example.com", "SOA"),
    DNS("consul.", "SOA", tcp=True),
    DNS("CoNsUl.", "SOA"),
    DNS("m1.nOdE.cOnSuL", "A"),
    DNS("wEb.SeRvIcE.cOnSuL", "SRV"),
    DNS("m1.node.consul", "A", tcp=2))

scenario("dns: many instances",
    [register({"Node": f"many{at}", "Address": f"127.0.1.{at}",
            "Service": {"Service": "many", "Port": 1000 + at}})
        for at in range(1, 41)],
    PAUSE(1.1),
    [DNS("many.service.consul", kind, count=True, **how)
        for kind in ("A", "SRV", "ANY")
        for how in ({}, {"edns": 512}, {"edns": 1232}, {"edns": 4096}, {"tcp": True})])

scenario("dns: with settings",
    [NAMED],
    PAUSE(1.1),
    [DNS(name, kind)
        for name in ("web.service.consul", "db.service.consul", "m1.node.consul",
            "none.service.consul", "find.web.query.consul", "web.service.other", "other",
            "m1.node.other")
        for kind in ("A", "SRV", "ANY")],
    DNS("consul", "SOA"),
    DNS("6.0.0.127.in-addr.arpa", "PTR"),
    config={"alt_domain": "other.",
        "dns_config": {"only_passing": True, "node_ttl": "7s",
            "service_ttl": {"web": "5s", "*": "3s"}, "enable_additional_node_meta_txt": False,
            "enable_truncate": True,
            "soa": {"min_ttl": 60, "refresh": 100, "retry": 200, "expire": 300}}})
