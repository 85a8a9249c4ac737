# Three servers, an agent and Prometheus on one host, to try Conclave out. Access control is off, so
# the ports are published only on 127.0.0.1: 8500 (HTTP, web interface), 8600 (DNS) and 9090.
x-server: &server
  image: ${CONCLAVE_IMAGE:-conclave:latest}
  command: >-
    agent -server -bootstrap-expect=3 -client=0.0.0.0 -hcl=ports{metrics=9107}
    -retry-join=server-1 -retry-join=server-2 -retry-join=server-3 -retry-interval=2s
  restart: unless-stopped
  stop_grace_period: 20s

services:
  server-1:
    <<: *server
    hostname: server-1
    volumes: ["server-1:/consul/data"]
  server-2:
    <<: *server
    hostname: server-2
    volumes: ["server-2:/consul/data"]
  server-3:
    <<: *server
    hostname: server-3
    volumes: ["server-3:/consul/data"]
  agent:
    <<: *server
    hostname: agent
    command: >-
      agent -ui -client=0.0.0.0 -hcl=ports{metrics=9107}
      -retry-join=server-1 -retry-join=server-2 -retry-join=server-3 -retry-interval=2s
    volumes: ["agent:/consul/data"]
    ports: ["127.0.0.1:8500:8500", "127.0.0.1:8600:8600", "127.0.0.1:8600:8600/udp"]
  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v2.53.4}
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro,z
      - ../prometheus/alerts.yml:/etc/prometheus/alerts.yml:ro,z
    ports: ["127.0.0.1:9090:9090"]
    restart: unless-stopped

volumes:
  server-1:
  server-2:
  server-3:
  agent:
