{{/* What servers and agents share. Each takes (list $ "server") or (list $ "agent"). */}}

{{- define "conclave.config" -}}
{{- $root := first . }}
{{- $role := last . }}
datacenter: {{ $root.Values.datacenter | quote }}
client_addr: 0.0.0.0
ports:
  http: -1
  https: 8501
  {{- $ports := ternary "conclave.protocolPorts" "conclave.grpcPorts" (eq $role "server") }}
  {{- range $name, $port := include $ports $root | fromYaml }}
  {{ replace "-" "_" $name }}: {{ $port }}
  {{- end }}
{{- with include "conclave.otherPrimary" $root }}
primary_datacenter: {{ quote . }}
{{- end }}
retry_interval: 5s
retry_join:
  {{- range until (int $root.Values.server.replicas) }}
  - {{ include "conclave.name" $root }}-server-{{ . }}.{{ include "conclave.servers" $root }}
  {{- end }}
acl: {enabled: true, default_policy: deny}
{{- $own := printf "cert_file: /consul/tls/%[1]s.crt, key_file: /consul/tls/%[1]s.key" $role }}
{{- $protocols := include "conclave.protocolTLS" $root | fromYaml }}
tls:
  {{- if and (eq $role "server") ($root.Values.etcd).enabled (not (hasKey $protocols "etcd")) }}
  # A certificate in the defaults would turn TLS on for the etcd port.
  defaults: {ca_file: /consul/tls/ca.crt, verify_outgoing: true}
  https: { {{ $own }} }
  {{- if ($root.Values.grpc).enabled }}
  grpc: { {{ $own }} }
  {{- end }}
  internal_rpc: {verify_incoming: true, verify_server_hostname: true, {{ $own }} }
  {{- else }}
  defaults: {ca_file: /consul/tls/ca.crt, verify_outgoing: true, {{ $own }} }
  internal_rpc: {verify_incoming: true, verify_server_hostname: true}
  {{- end }}
{{- if eq $role "server" }}
  {{- include "conclave.protocolTLSConfig" $root | nindent 2 }}
{{- if ($root.Values.federation).enabled }}
retry_interval_wan: 5s
retry_join_wan: {{ $root.Values.federation.join | default list | toJson }}
{{- with $root.Values.federation.advertiseAddress }}
advertise_addr_wan: {{ quote . }}
{{- end }}
{{- end }}
server: true
bootstrap_expect: {{ $root.Values.server.replicas }}
# A pod that is away comes back with its volume, so autopilot must not remove it.
autopilot: {min_quorum: {{ $root.Values.server.replicas }}}
ui_config: {enabled: true}
{{- if include "conclave.agentlessServices" $root }}
agentless: {services: true}
{{- end }}
{{- end }}
{{- end }}

{{- define "conclave.configMap" -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "conclave.metadata" . | nindent 2 }}
data:
  chart.json: {{ include "conclave.config" . | fromYaml | toJson | quote }}
  values.json: {{ (index (first .).Values (last .)).config | toJson | quote }}
{{- end }}

{{- define "conclave.podMetadata" -}}
{{- $values := index (first .).Values (last .) }}
{{- $labels := include "conclave.labels" . | fromYaml -}}
labels: {{ merge $labels ($values.podLabels | default dict) | toJson }}
annotations:
  checksum/config: {{ include "conclave.configMap" . | sha256sum }}
  {{- with (first .).Values.secretVersion }}
  checksum/secret: {{ toString . | sha256sum }}
  {{- end }}
  {{- with $values.podAnnotations }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{- define "conclave.podSpec" -}}
{{- $root := first . }}
{{- $role := last . }}
{{- $values := index $root.Values $role }}
{{- $isServer := eq $role "server" }}
{{- $tokens := dict "agent" "$(AGENT_TOKEN)" }}
{{- $local := dict "acl" (dict "tokens" $tokens) }}
{{- $secrets := dict }}
{{- if $isServer }}
  {{- $use := "initial_management" }}
  {{- if include "conclave.otherPrimary" $root }}{{ $use = "replication" }}{{ end }}
  {{- $_ := set $tokens $use "$(MANAGEMENT_TOKEN)" }}
  {{- /* By this, tokens.sh finds out whether the server has the present management token. */}}
  {{- $_ := set $tokens "agent_recovery" "recovery-$(MANAGEMENT_TOKEN)" }}
  {{- $tls := include "conclave.protocolTLS" $root | fromYaml }}
  {{- range $name, $one := $tls }}
    {{- with $one.secretName }}{{ $_ := set $secrets (print $name "-tls") . }}{{ end }}
  {{- end }}
  {{- if ($root.Values.etcd).enabled }}
    {{- $scheme := ternary "https" "http" (hasKey $tls "etcd") }}
    {{- $url := printf "%s://$(NODE).%s:2379" $scheme (include "conclave.servers" $root) }}
    {{- $_ := set $local "etcd" (dict "advertise_url" $url) }}
  {{- end }}
{{- end }}
{{- include "conclave.restrictedPod" $root }}
{{- if $isServer }}
serviceAccountName: {{ include "conclave.account" $root | quote }}
# Enough for the longest wait of leave.sh, and then for the shutdown.
terminationGracePeriodSeconds: 150
{{- end }}
nodeSelector: {{ toJson $values.nodeSelector }}
tolerations: {{ toJson $values.tolerations }}
priorityClassName: {{ quote $values.priorityClassName }}
containers:
  - name: conclave
    {{- include "conclave.restrictedContainer" $root | nindent 4 }}
    args: [agent, "-node=$(NODE)", "-advertise=$(POD_IP)"]
    env:
      - name: NODE
        valueFrom: {fieldRef: {fieldPath: {{ ternary "metadata.name" "spec.nodeName" $isServer }}}}
      - name: POD_IP
        valueFrom: {fieldRef: {fieldPath: status.podIP}}
      {{- include "conclave.secretVariable" (list $root "AGENT_TOKEN" "agent-token") | nindent 6 }}
      {{- if $isServer }}
      {{- $variable := list $root "MANAGEMENT_TOKEN" "management-token" }}
      {{- include "conclave.secretVariable" $variable | nindent 6 }}
      {{- end }}
      - name: CONSUL_LOCAL_CONFIG
        value: {{ toJson $local | quote }}
      # A subdirectory, because the root of a volume belongs to root and is open to its group.
      - {name: CONSUL_DATA_DIR, value: /consul/data/conclave}
      # For `kubectl exec`.
      - {name: CONSUL_HTTP_ADDR, value: "unix:///tmp/conclave/http.sock"}
      {{- range $values.extraEnv }}
      - {{ toJson . }}
      {{- end }}
    ports:
      - {name: https, containerPort: 8501}
      - {name: dns-tcp, containerPort: 8600}
      - {name: dns-udp, containerPort: 8600, protocol: UDP}
      - {name: rpc, containerPort: 8300}
      - {name: join, containerPort: 8301}
      {{- if $isServer }}
      - {name: wan, containerPort: 8302}
      {{- end }}
      {{- $ports := ternary "conclave.protocolPorts" "conclave.grpcPorts" $isServer }}
      {{- range $name, $port := include $ports $root | fromYaml }}
      - {name: {{ $name }}, containerPort: {{ $port }}}
      {{- end }}
    {{- /*
    A server is ready while it votes and is up to date, which paces rolling updates and evictions.
    An agent must reach the servers once, and then stays in its Service: without a quorum, it still
    answers DNS and stale reads. No probe restarts a running node for a lost quorum.
    */}}
    startupProbe:
      httpGet: {path: /v1/agent/{{ ternary "live" "ready" $isServer }}, port: https, scheme: HTTPS}
      periodSeconds: 2
      timeoutSeconds: 5
      failureThreshold: 300
    readinessProbe:
      httpGet: {path: /v1/agent/{{ ternary "ready" "live" $isServer }}, port: https, scheme: HTTPS}
      periodSeconds: 3
      timeoutSeconds: 5
    livenessProbe:
      httpGet: {path: /v1/agent/live, port: https, scheme: HTTPS}
      timeoutSeconds: 10
      failureThreshold: 6
    lifecycle:
      {{- if $isServer }}
      preStop: {exec: {command: [sh, -c, {{ $root.Files.Get "leave.sh" | quote }}]}}
      {{- else }}
      # Gives Services time to stop sending new connections.
      preStop: {exec: {command: [sleep, "5"]}}
      {{- end }}
    resources: {{ toJson $values.resources }}
    volumeMounts:
      - {name: data, mountPath: /consul/data}
      - {name: config, mountPath: /consul/config, readOnly: true}
      - {name: tls, mountPath: /consul/tls, readOnly: true}
      - {name: tmp, mountPath: /tmp}
      {{- if $isServer }}
      - {name: kubernetes-api, mountPath: /consul/kubernetes, readOnly: true}
      {{- end }}
      {{- range $name, $_ := $secrets }}
      - {name: chart-{{ $name }}, mountPath: /consul/{{ $name }}, readOnly: true}
      {{- end }}
      {{- range $values.extraVolumeMounts }}
      - {{ toJson . }}
      {{- end }}
volumes:
  {{- range $values.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
  - {name: tmp, emptyDir: {}}
  {{- if $isServer }}
  - name: kubernetes-api
    projected:
      sources:
        - serviceAccountToken: {path: token}
        - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
        - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
  {{- else }}
  - {name: data, emptyDir: {}}
  {{- end }}
  {{- range $name, $secret := $secrets }}
  - {name: chart-{{ $name }}, secret: {secretName: {{ quote $secret }}, defaultMode: 288}}
  {{- end }}
  - name: config
    configMap: {name: {{ include "conclave.name" $root }}-{{ $role }}}
  - name: tls
    secret:
      secretName: {{ include "conclave.secret" $root | quote }}
      defaultMode: 288  # 0440
      items:
        - {key: ca.crt, path: ca.crt}
        - {key: {{ $role }}.crt, path: {{ $role }}.crt}
        - {key: {{ $role }}.key, path: {{ $role }}.key}
{{- end }}

{{- define "conclave.clientPorts" -}}
- {name: https, port: 8501, targetPort: https}
- {name: dns-tcp, port: 53, targetPort: dns-tcp}
- {name: dns-udp, port: 53, targetPort: dns-udp, protocol: UDP}
{{- end }}
