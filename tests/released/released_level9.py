"""What the archive of feature level 9 holds: a restore, a calendar job, and a service without an
agent, with named ports and a check that the cluster runs."""

CONFIG = {"agentless": {"services": True}}
AGENTLESS = "/v1/agent/service/shop-1"
READS = ["/v1/once/invoices", AGENTLESS, "/v1/health/service/shop", "/v1/health/node/outside"]


def fill(server):
    server.change("PUT", "/v1/snapshot?grace=0s", server.get("/v1/snapshot").body)
    begin = "/v1/once/invoices?per=month&zone=Europe/Berlin&offset=4h&host=web-1&label=cron&retry"
    for exit_code in (1, 0):
        fence = server.change("PUT", begin).json()
        server.change("PUT", f"/v1/once/invoices/end?fence={fence}&exit={exit_code}")
    server.change("PUT", "/v1/agent/service/register", {
        "Name": "shop", "ID": "shop-1", "Address": "10.0.0.7", "Locality": {"Zone": "a"},
        "Ports": [{"Name": "http", "Port": 80, "Default": True}, {"Name": "admin", "Port": 81}],
        "Check": {"TTL": "24h"}})
    server.change("PUT", "/v1/agent/check/pass/service:shop-1")
    server.change("PUT", "/v1/catalog/register", {
        "Node": "outside", "Address": "10.0.0.8",
        "Check": {"CheckID": "up", "Definition": {"H2PING": "10.0.0.8:443", "H2PingUseTLS": True}}})
