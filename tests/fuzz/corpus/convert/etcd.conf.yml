# The first of three members.
name: 'e1'
data-dir: /var/lib/etcd
snapshot-count: 10000
quota-backend-bytes: 8589934592
listen-peer-urls: https://10.0.0.1:2380
listen-client-urls: https://10.0.0.1:2379,https://localhost:2379
listen-metrics-urls: http://127.0.0.1:2381
advertise-client-urls: https://10.0.0.1:2379
initial-cluster: e1=https://10.0.0.1:2380,e2=https://10.0.0.2:2380,e3=https://10.0.0.3:2380
client-transport-security:
  cert-file: /etc/etcd/server.crt
  key-file: /etc/etcd/server.key
  client-cert-auth: true
  trusted-ca-file: /etc/etcd/ca.crt
peer-transport-security:
  auto-tls: true
cipher-suites:
  - TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
  - TLS_AES_128_GCM_SHA256
auto-compaction-mode: periodic
auto-compaction-retention: "1"
