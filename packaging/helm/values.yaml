image:
  # Where you have pushed the image of scripts/image.
  repository: conclave
  # By default, the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # As in a pod: [{name: my-registry}].
  pullSecrets: []

datacenter: dc1
clusterDomain: cluster.local

# By default the chart creates a Secret at the first install, and keeps it. Tools that only render
# templates, such as Argo CD, cannot keep it: create one yourself (docs/kubernetes.md), and name it.
existingSecret: ""

# Nodes and services can be discovered without a token, which DNS needs.
anonymousDiscovery: true

server:
  # 1, 3 or 5.
  replicas: 3
  storage: 10Gi
  storageClass: ""
  # required: at most one server on a node. preferred: more if there are too few nodes.
  antiAffinity: required
  resources:
    requests: {cpu: 100m, memory: 256Mi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  # Any keys of docs/configuration.md. They override the chart's; leave the ports as they are.
  # For example, backup: {destination: "s3://bucket/prefix"}, with credentials in extraEnv.
  config: {}

# One agent on each node, behind a Service that keeps requests on that node.
agent:
  enabled: false
  resources:
    requests: {cpu: 20m, memory: 64Mi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  config: {}

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
