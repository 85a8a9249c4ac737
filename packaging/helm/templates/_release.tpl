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

{{/* The service account of the servers. */}}
{{- define "conclave.account" -}}
{{- $account := .Values.serviceAccount | default dict }}
{{- $own := print (include "conclave.name" .) "-server" }}
{{- $isCreated := or $account.create $account.annotations }}
{{- $account.name | default (ternary "default" $own (not $isCreated)) }}
{{- end }}

{{/* This and the following take (list $ component). */}}
{{- define "conclave.selector" -}}
app.kubernetes.io/name: conclave
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "conclave.labels" -}}
{{- $root := first . }}
{{- $labels := include "conclave.selector" . | fromYaml }}
{{- $_ := set $labels "app.kubernetes.io/managed-by" $root.Release.Service }}
{{- $_ := set $labels "app.kubernetes.io/version" $root.Chart.AppVersion }}
{{- merge $labels ($root.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{- define "conclave.metadata" -}}
{{- $name := print (include "conclave.name" (first .)) "-" (last .) }}
{{- include "conclave.namedMetadata" (list (first .) $name (last .)) }}
{{- end }}

{{/* Takes (list $ name component). */}}
{{- define "conclave.namedMetadata" -}}
name: {{ index . 1 | quote }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "conclave.labels" . | nindent 2 }}
{{- end }}

{{/* Takes (list defaults overrides). Unlike `merge`, it lets false and 0 override. */}}
{{- define "conclave.override" -}}
{{- $result := first . }}
{{- range $key, $value := last . }}{{ $_ := set $result $key $value }}{{ end }}
{{- toJson $result }}
{{- end }}

{{/* What the pod security level `restricted` asks of a pod, and of a container. */}}
{{- define "conclave.restrictedPod" -}}
automountServiceAccountToken: false
# For a Service named consul, Kubernetes would set variables that look like ours.
enableServiceLinks: false
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" }}
{{- $_ := set $context "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not .Values.openshift }}
{{- $context = merge $context (dict "runAsUser" 100 "runAsGroup" 1000 "fsGroup" 1000) }}
{{- end }}
securityContext: {{ include "conclave.override" (list $context .Values.podSecurityContext) }}
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
{{- end }}

{{- define "conclave.restrictedContainer" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
{{- $context := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true }}
{{- $_ := set $context "capabilities" (dict "drop" (list "ALL")) }}
securityContext: {{ include "conclave.override" (list $context .Values.securityContext) }}
{{- end }}

{{/* Takes (list $ VARIABLE key). */}}
{{- define "conclave.secretVariable" -}}
- name: {{ index . 1 }}
  valueFrom:
    secretKeyRef: {name: {{ include "conclave.secret" (first .) | quote }}, key: {{ last . }}}
{{- end }}

{{/*
"true" or "". Without a value, a running release keeps its setting. `helm template` calls every
release new and finds no object, so there an existingSecret may belong to an old release.
*/}}
{{- define "conclave.agentlessServices" -}}
{{- $isOn := (.Values.agentless).services }}
{{- if not (kindIs "bool" $isOn) }}
  {{- $name := print (include "conclave.name" .) "-server" }}
  {{- $isOn = .Release.IsInstall }}
  {{- with (lookup "v1" "ConfigMap" .Release.Namespace $name).data }}
    {{- $isOn = (get . "chart.json" | fromJson).agentless }}
  {{- else }}
    {{- if and $isOn .Values.existingSecret }}
      {{- $isOn = lookup "v1" "Secret" .Release.Namespace .Values.existingSecret }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if $isOn }}true{{ end }}
{{- end }}
