{{- $ingress := .Values.ingress | default dict }}
{{- if $ingress.enabled }}
{{- $name := include "conclave.name" . }}
{{- $hosts := $ingress.hosts }}
{{- if not $hosts }}{{ fail "ingress.enabled needs ingress.hosts" }}{{ end }}
{{- $https := dict "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS" }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "conclave.namedMetadata" (list . $name "api") | nindent 2 }}
  annotations: {{ merge (dict) ($ingress.annotations | default dict) $https | toJson }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: {{ toJson $hosts }}
      {{- with $ingress.tlsSecretName }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    {{- range $hosts }}
    - host: {{ quote . }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: {{ $name }}, port: {name: https}}}
    {{- end }}
{{- end }}
