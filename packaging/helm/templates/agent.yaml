{{- if .Values.agent.enabled }}
{{- $agent := list . "agent" }}
{{- include "conclave.configMap" $agent }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  {{- include "conclave.metadata" $agent | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "conclave.selector" $agent | nindent 6 }}
  template:
    metadata:
      {{- include "conclave.podMetadata" $agent | nindent 6 }}
    spec:
      {{- include "conclave.podSpec" $agent | nindent 6 }}
---
# Leads a pod to the agent of its own node, without a host port.
apiVersion: v1
kind: Service
metadata:
  {{- include "conclave.metadata" $agent | nindent 2 }}
spec:
  internalTrafficPolicy: Local
  selector:
    {{- include "conclave.selector" $agent | nindent 4 }}
  ports:
    {{- include "conclave.clientPorts" . | nindent 4 }}
    {{- range $name, $port := include "conclave.grpcPorts" . | fromYaml }}
    - {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}}
    {{- end }}
{{- end }}
