{{- $federation := .Values.federation | default dict }}
{{- if $federation.enabled }}
{{- $service := $federation.service | default dict }}
# For the servers of other datacenters. This port accepts nothing but their links.
apiVersion: v1
kind: Service
metadata:
  {{- include "conclave.metadata" (list . "wan") | nindent 2 }}
  annotations: {{ $service.annotations | default dict | toJson }}
spec:
  type: {{ $service.type | default "ClusterIP" }}
  {{- with $service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "conclave.selector" (list . "server") | nindent 4 }}
  ports:
    - {name: wan, port: 8302, targetPort: wan}
{{- end }}
