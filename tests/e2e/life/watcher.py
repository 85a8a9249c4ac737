"""A watcher that cannot miss a state: it replays the change stream, one transaction at a time."""

import json
from typing import Any

from guide_cluster import GuideHost

Instance = tuple[str, str]  # The node and the service ID.


class Watcher:
    def __init__(self, host: GuideHost, token: str) -> None:
        self.host, self.token = host, token
        self.position = "1"
        self.objects: dict[str, dict[Instance, Any]] = {"service": {}, "check": {}}
        self.forbidden: set[Instance] = set()
        self.wrongly_healthy: set[Instance] = set()

    def healthy(self) -> set[Instance]:
        failing = {(node, check["ServiceID"]) for (node, _), check in self.objects["check"].items()
                   if check["Status"] == "critical"}
        return {one for one in self.objects["service"] if not {one, (one[0], "")} & failing}

    def catch_up(self) -> None:
        target = f"/v1/stream?on=service&on=check&once&after={self.position}"
        answer = self.host.request("GET", target, token=self.token)
        if answer.status != 200:
            raise OSError(answer.text())
        for event in map(json.loads, answer.text().splitlines()):
            assert event["Kind"] != "gap", event
            self.position = event.get("ID", self.position)
            if (objects := self.objects.get(event["Kind"])) is not None:
                key = (event["Node"], event.get("CheckID") or event["ServiceID"])
                if event["Change"] == "set":
                    objects[key] = event["New"]
                else:
                    objects.pop(key, None)
            if "-" not in self.position:  # The transaction is complete.
                self.wrongly_healthy |= self.healthy() & self.forbidden

    def statuses(self, node: str) -> dict[str, str]:
        """The node's checks by ID, and its instances as "instance ID"."""
        self.catch_up()
        healthy = self.healthy()
        return {**{f"instance {one[1]}": "passing" if one in healthy else "critical"
                   for one in self.objects["service"] if one[0] == node},
                **{name: check["Status"] for (at, name), check in self.objects["check"].items()
                   if at == node}}
