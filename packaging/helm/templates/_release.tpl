{{/* Short enough for the suffixes of a StatefulSet's pods and labels. */}}
{{- define "conclave.name" -}}
{{- $name := .Release.Name }}
{{- if not (contains "conclave" $name) }}{{ $name = print $name "-conclave" }}{{ end }}
{{- $name | trunc 44 | trimSuffix "-" }}
{{- end }}

{{- define "conclave.secret" -}}
{{ .Values.existingSecret | default (include "conclave.name" .) }}
{{- end }}

{{/* The name of all servers, ready or not. */}}
{{- define "conclave.servers" -}}
{{ include "conclave.name" . }}-server.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* This and the following take (list $ component). */}}
{{- define "conclave.selector" -}}
app.kubernetes.io/name: conclave
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "conclave.labels" -}}
{{ include "conclave.selector" . }}
app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
app.kubernetes.io/version: {{ (first .).Chart.AppVersion | quote }}
{{- end }}

{{- define "conclave.metadata" -}}
name: {{ include "conclave.name" (first .) }}-{{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "conclave.labels" . | nindent 2 }}
{{- end }}

{{/* What the pod security level `restricted` asks of a pod, and of a container. */}}
{{- define "conclave.restrictedPod" -}}
automountServiceAccountToken: false
# For a Service named consul, Kubernetes would set variables that look like ours.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 100
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
{{- end }}

{{- define "conclave.restrictedContainer" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Takes (list $ VARIABLE key). */}}
{{- define "conclave.secretVariable" -}}
- name: {{ index . 1 }}
  valueFrom:
    secretKeyRef: {name: {{ include "conclave.secret" (first .) | quote }}, key: {{ last . }}}
{{- end }}
