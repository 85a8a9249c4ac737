"""Services inherit a locality, and on request DNS and pick prefer a zone.

Oracle: docs/use/discover.md, docs/reference/dns.md and docs/reference/api/pick.md.
"""

import unittest

from closed_site import HEADERS, ClosedSite
from waiting import eventually_equal

IN_A, IN_B = ["10.0.1.1", "10.0.1.2", "10.0.1.3"], ["10.0.2.1"]


class Zones(ClosedSite):
    def picked(self, node, parameters, service="web"):
        target = f"/v1/pick/{service}?by=round-robin&format=text&{parameters}"
        return sorted({node.get(target, headers=HEADERS).text().partition(":")[0]
                       for _ in range(4)})

    def localities(self):
        return {one["ServiceAddress"]: one["ServiceLocality"]
                for one in self.read("/v1/catalog/service/web")}

    def test_a_zone_is_preferred_while_half_of_it_is_healthy(self):
        own = {"Region": "eu", "Zone": "a"}
        self.start({"locality": {"zone": "b"}}, {"locality": {"region": "eu", "zone": "a"},
                                                 "dns_config": {"prefer_zone": True}})
        site, server, agent = self.site, self.server, self.agent
        for address in IN_A[:2]:
            site.must("PUT", "/v1/agent/service/register", {
                "Name": "web", "ID": address, "Address": address, "Port": 80,
                "Check": {"TTL": "1h", "Status": "passing"}})
        site.must("PUT", "/v1/catalog/register", {
            "Node": "n1", "Address": "10.9.9.1", "Locality": own,
            "Service": {"Service": "web", "Address": IN_A[2], "Port": 80}})
        site.must("PUT", "/v1/txn", [
            {"Node": {"Verb": "set", "Node": {"Node": "n2", "Address": "10.9.9.2",
                                              "Locality": {"Zone": "b"}}}},
            {"Service": {"Verb": "set", "Node": "n2", "Service": {
                "ID": "web", "Service": "web", "Address": IN_B[0], "Port": 80}}}])
        self.assertEqual(self.localities(),
                         {**dict.fromkeys(IN_A, own), IN_B[0]: {"Region": "", "Zone": "b"}})

        self.assertEqual(self.picked(agent, ""), IN_A + IN_B)
        self.assertEqual(self.picked(agent, "zone=_agent"), IN_A)
        self.assertEqual(self.picked(agent, "zone=c"), IN_A + IN_B)
        self.expect_dns("web.service", "A", IN_A, [agent])
        self.expect_dns("web.service", "A", IN_A + IN_B, [server])

        for failed, wanted in ((IN_A[0], IN_A[1:]), (IN_A[1], IN_A[2:] + IN_B)):
            site.must("PUT", f"/v1/agent/check/fail/service:{failed}")
            self.expect_dns("web.service.a.zone", "A", wanted)
            self.assertEqual(self.picked(agent, "zone=a"), wanted)
            self.expect_dns("web.service.b.zone", "A", IN_B)
            self.assertEqual(self.picked(server, "zone=_agent"), IN_B)
        self.a_large_service_is_judged_by_all_its_instances()
        self.the_last_instance_shares_its_zone_and_panic_serves_all()

        agent.extra["locality"] = {"zone": "b"}
        agent.command()
        site.must("PUT", "/v1/agent/reload")
        eventually_equal(lambda: self.localities()[IN_A[0]]["Zone"], "b", self.site)
        site.must("PUT", f"/v1/agent/check/pass/service:{IN_A[0]}")
        self.expect_dns("web.service", "A", IN_A[:1] + IN_B, [agent])
        self.assertEqual(self.picked(agent, "zone=_agent"), IN_A[:1] + IN_B)

    def the_last_instance_shares_its_zone_and_panic_serves_all(self) -> None:
        def put(path: str, body: object = b"") -> None:
            self.site.must("PUT", f"/v1/agent/{path}", body)

        def expect(wanted: list[str]) -> None:
            self.expect_dns("pay.service.b.zone", "A", wanted)
            eventually_equal(lambda: self.picked(self.agent, "zone=b", "pay"), wanted, self.site)

        for n, address in enumerate(IN_A + IN_B):
            put("service/register", {
                "Name": "pay", "ID": f"pay{n}", "Address": address, "Port": 80, "Tags": [f"t{n}"],
                "Locality": {"Zone": "aaab"[n]}, "Meta": {"panic-mode": "true"},
                "Check": {"TTL": "1h", "Status": "passing"}})
        expect(IN_A + IN_B)
        for n in range(3):
            put(f"check/fail/service:pay{n}")
        expect(IN_B)
        self.assertEqual(self.agent.get("/v1/pick/pay?tag=t0", headers=HEADERS).status, 404)
        put("check/fail/service:pay3")
        expect(IN_A + IN_B)
        self.assertEqual(self.picked(self.agent, "tag=t0", "pay"), IN_A[:1])
        put("service/maintenance/pay0?enable=true")
        expect(IN_A[1:] + IN_B)
        self.assertEqual([(one["Traffic"], one["Panic"])
                          for one in self.read("/v1/internal/ui/traffic/pay")["Instances"]],
                         [("maintenance", False)] + [("served", True)] * 3)
        put("check/pass/service:pay1")
        expect(IN_A[1:2])

    def a_large_service_is_judged_by_all_its_instances(self):
        """Large tags make the service exceed what an agent caches."""
        def instance(n):
            return {"Service": {"Verb": "set", "Node": "n1", "Service": {
                "ID": f"large-{n}", "Service": "large", "Address": f"10.3.0.{n}",
                "Tags": ["x" * 100_000], "Locality": {"Zone": "abdef"[n // 8]},
                "Ports": [{"Name": f"p{n % 5}", "Port": 1000 + n, "Default": True}]}}}
        for first in range(0, 40, 4):
            self.site.must("PUT", "/v1/txn", [instance(n) for n in range(first, first + 4)])
        self.expect_dns("large.service.a.zone", "SRV", [str(1000 + n) for n in range(8)])
        self.expect_dns("large.service.p0.port.c.zone", "SRV",
                        [str(1000 + n) for n in range(0, 40, 5)])


if __name__ == "__main__":
    unittest.main()
