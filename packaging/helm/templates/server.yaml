{{- $name := include "conclave.name" . }}
{{- $server := list . "server" }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (print $name "-server") }}
{{- if and $live (gt (int $live.spec.replicas) (int .Values.server.replicas)) }}
{{- if not (contains "kubernetes-api" (toJson $live.spec.template.spec.volumes)) }}
{{- fail "The running pods cannot leave the quorum: upgrade first, then lower server.replicas" }}
{{- end }}
{{- end }}
{{- include "conclave.configMap" $server }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "conclave.metadata" $server | nindent 2 }}
spec:
  serviceName: {{ $name }}-server
  replicas: {{ .Values.server.replicas }}
  # No server is ready before a majority runs. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels:
      {{- include "conclave.selector" $server | nindent 6 }}
  template:
    metadata:
      {{- include "conclave.podMetadata" $server | nindent 6 }}
    spec:
      {{- include "conclave.podSpec" $server | nindent 6 }}
      {{- $servers := dict "matchLabels" (include "conclave.selector" $server | fromYaml) }}
      {{- $byHost := dict "labelSelector" $servers "topologyKey" "kubernetes.io/hostname" }}
      {{- $byZone := dict "labelSelector" $servers "topologyKey" "topology.kubernetes.io/zone" }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 50, podAffinityTerm: {{ toJson $byZone }}}
          {{- if eq .Values.server.antiAffinity "preferred" }}
            - {weight: 100, podAffinityTerm: {{ toJson $byHost }}}
          {{- else }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $byHost }}]
          {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote .Values.server.storage }}}}
        {{- with .Values.server.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
{{- if gt (int .Values.server.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "conclave.metadata" $server | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "conclave.selector" $server | nindent 6 }}
{{- end }}
---
# By this Service's names, servers find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "conclave.metadata" $server | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "conclave.selector" $server | nindent 4 }}
  ports:
    - {name: https, port: 8501, targetPort: https}
    {{- include "conclave.protocolServicePorts" . }}
---
# For clients: the servers that are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "conclave.namedMetadata" (list . $name "api") | nindent 2 }}
spec:
  selector:
    {{- include "conclave.selector" $server | nindent 4 }}
  ports:
    {{- include "conclave.clientPorts" . | nindent 4 }}
    {{- include "conclave.protocolServicePorts" . }}
