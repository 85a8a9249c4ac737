{{/* What servers and agents share. Each takes (list $ "server") or (list $ "agent"). */}}

{{- define "conclave.config" -}}
{{- $root := first . }}
{{- $role := last . }}
datacenter: {{ $root.Values.datacenter | quote }}
client_addr: 0.0.0.0
ports: {http: -1, https: 8501}
retry_interval: 5s
retry_join:
  {{- range until (int $root.Values.server.replicas) }}
  - {{ include "conclave.name" $root }}-server-{{ . }}.{{ include "conclave.servers" $root }}
  {{- end }}
acl: {enabled: true, default_policy: deny}
tls:
  defaults:
    ca_file: /consul/tls/ca.crt
    cert_file: /consul/tls/{{ $role }}.crt
    key_file: /consul/tls/{{ $role }}.key
    verify_outgoing: true
  internal_rpc: {verify_incoming: true, verify_server_hostname: true}
{{- if eq $role "server" }}
server: true
bootstrap_expect: {{ $root.Values.server.replicas }}
# A pod that is away comes back with its volume, so autopilot must not remove it.
autopilot: {min_quorum: {{ $root.Values.server.replicas }}}
ui_config: {enabled: true}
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
labels:
  {{- include "conclave.labels" . | nindent 2 }}
annotations:
  checksum/config: {{ include "conclave.configMap" . | sha256sum }}
  {{- with (index (first .).Values (last .)).podAnnotations }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{- define "conclave.podSpec" -}}
{{- $root := first . }}
{{- $role := last . }}
{{- $values := index $root.Values $role }}
{{- $isServer := eq $role "server" }}
{{- $tokens := dict "agent" "$(AGENT_TOKEN)" }}
{{- if $isServer }}{{ $_ := set $tokens "initial_management" "$(MANAGEMENT_TOKEN)" }}{{ end }}
{{- include "conclave.restrictedPod" $root }}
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
        value: {{ dict "acl" (dict "tokens" $tokens) | toJson | quote }}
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
      # Gives Services time to stop sending new connections.
      preStop: {exec: {command: [sleep, "5"]}}
    resources: {{ toJson $values.resources }}
    volumeMounts:
      - {name: data, mountPath: /consul/data}
      - {name: config, mountPath: /consul/config, readOnly: true}
      - {name: tls, mountPath: /consul/tls, readOnly: true}
      - {name: tmp, mountPath: /tmp}
      {{- range $values.extraVolumeMounts }}
      - {{ toJson . }}
      {{- end }}
volumes:
  {{- range $values.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
  - {name: tmp, emptyDir: {}}
  {{- if not $isServer }}
  - {name: data, emptyDir: {}}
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
