{{- if .Values.serviceMonitor.enabled }}
{{- $secret := include "conclave.secret" . }}
{{- range $role, $kind := dict "server" "server" "agent" "client" }}
{{- if or (eq $role "server") $.Values.agent.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- $metadata := include "conclave.metadata" (list $ $role) | fromYaml }}
  {{- $_ := mergeOverwrite $metadata.labels ($.Values.serviceMonitor.labels | default dict) }}
  {{- toYaml $metadata | nindent 2 }}
spec:
  # The alerts and dashboards expect the job `conclave`.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "conclave.selector" (list $ $role) | nindent 6 }}
  endpoints:
    - port: https
      scheme: https
      path: /metrics
      interval: {{ $.Values.serviceMonitor.interval }}
      authorization:
        credentials: {name: {{ quote $secret }}, key: metrics-token}
      tlsConfig:
        serverName: {{ $kind }}.{{ $.Values.datacenter }}.consul
        ca: {secret: {name: {{ quote $secret }}, key: ca.crt}}
{{- end }}
{{- end }}
{{- end }}
