{{/*
The servers' optional ports. `helm upgrade --reuse-values` does not add the defaults of newer
values, so all templates allow for their absence.
*/}}

{{/* Maps the name of each port for clients that is turned on to its number. */}}
{{- define "conclave.protocolPorts" -}}
{{- include "conclave.grpcPorts" . }}
{{- $zookeeper := .Values.zookeeper | default dict }}
{{- if (.Values.etcd).enabled }}
etcd: 2379
{{- end }}
{{- if $zookeeper.enabled }}
{{- if dig "plaintext" true $zookeeper }}
zookeeper: 2181
{{- else if not ($zookeeper.tls).enabled }}
{{- fail "zookeeper.plaintext=false needs zookeeper.tls.enabled" }}
{{- end }}
{{- if ($zookeeper.tls).enabled }}
zookeeper-tls: 2281
{{- end }}
{{- end }}
{{- end }}

{{/* Like protocolPorts, for the ports that agents have too. */}}
{{- define "conclave.grpcPorts" -}}
{{- if (.Values.grpc).enabled }}
grpc-tls: 8503
{{- if .Values.grpc.plaintext }}
grpc: 8502
{{- end }}
{{- end }}
{{- end }}

{{/* Indented for the ports of a Service. */}}
{{- define "conclave.protocolServicePorts" -}}
{{- range $name, $port := include "conclave.protocolPorts" . | fromYaml }}
    - {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}}
{{- end }}
{{- end }}

{{/* Maps each protocol that uses TLS to its values for that. */}}
{{- define "conclave.protocolTLS" -}}
{{- range $name, $default := dict "etcd" true "zookeeper" false }}
{{- $values := index $.Values $name | default dict }}
{{- $tls := $values.tls | default dict }}
{{- $on := dig "enabled" $default $tls }}
{{- if and $values.enabled $tls.clientCertificates (not (and $on $tls.secretName)) }}
{{- $needs := printf "%[1]s.tls.clientCertificates needs %[1]s.tls.enabled and secretName" $name }}
{{- fail (print $needs ": the chart's own CA also signs the certificate of the agents") }}
{{- end }}
{{- if and $values.enabled $on }}
{{ $name }}: {{ toJson $tls }}
{{- end }}
{{- end }}
{{- end }}

{{/* The keys below `tls` in the configuration. */}}
{{- define "conclave.protocolTLSConfig" -}}
{{- range $name, $tls := include "conclave.protocolTLS" . | fromYaml }}
{{- $files := "/consul/tls/server" }}
{{- if $tls.secretName }}{{ $files = printf "/consul/%s-tls/tls" $name }}{{ end }}
{{ $name }}:
  cert_file: {{ $files }}.crt
  key_file: {{ $files }}.key
  {{- if $tls.clientCertificates }}
  ca_file: /consul/{{ $name }}-tls/ca.crt
  verify_incoming: true
  {{- end }}
{{- end }}
{{- end }}

{{/* Prints the primary if it is another datacenter. */}}
{{- define "conclave.otherPrimary" -}}
{{- $federation := .Values.federation | default dict }}
{{- $primary := $federation.primaryDatacenter | default .Values.datacenter }}
{{- if and $federation.enabled (ne $primary .Values.datacenter) }}
{{- if not .Values.existingSecret }}
{{- fail "federation.primaryDatacenter needs existingSecret, with the primary's CA and tokens" }}
{{- end }}
{{- $primary }}
{{- end }}
{{- end }}
