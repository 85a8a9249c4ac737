{{- if not (include "conclave.otherPrimary" .) }}
# Creates the tokens that the Secret names, and revokes those that it named before. It is no hook,
# so that it runs while Helm waits. A Job cannot be changed, so its name changes with the values.
{{- $acl := list . "acl" }}
{{- $stamp := print (toJson .Values) .Chart.Version .Chart.AppVersion .Release.Revision }}
{{- $config := .Values.server.config | default dict }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "conclave.name" . }}-acl-{{ sha256sum $stamp | trunc 8 }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "conclave.labels" $acl | nindent 4 }}
spec:
  backoffLimit: 20
  template:
    metadata:
      labels:
        {{- include "conclave.labels" $acl | nindent 8 }}
    spec:
      {{- include "conclave.restrictedPod" . | nindent 6 }}
      restartPolicy: OnFailure
      nodeSelector: {{ toJson .Values.server.nodeSelector }}
      tolerations: {{ toJson .Values.server.tolerations }}
      containers:
        - name: tokens
          {{- include "conclave.restrictedContainer" . | nindent 10 }}
          command: [sh, -ec, {{ .Files.Get "tokens.sh" | quote }}]
          env:
            - {name: CONSUL_HTTP_ADDR, value: "https://{{ include "conclave.servers" . }}:8501"}
            - {name: CONSUL_TLS_SERVER_NAME, value: "server.{{ .Values.datacenter }}.consul"}
            - {name: CONSUL_CACERT, value: /consul/tls/ca.crt}
            - {name: ANONYMOUS_DISCOVERY, value: {{ quote .Values.anonymousDiscovery }}}
            {{- $quorum := dig "autopilot" "min_quorum" .Values.server.replicas $config }}
            - {name: MIN_QUORUM, value: {{ quote $quorum }}}
            - {name: RESTART_WAIT_SECONDS, value: "240"}
            {{- $keys := dict "AGENT_TOKEN" "agent-token" "METRICS_TOKEN" "metrics-token" }}
            {{- range $variable, $key := set $keys "CONSUL_HTTP_TOKEN" "management-token" }}
            {{- include "conclave.secretVariable" (list $ $variable $key) | nindent 12 }}
            {{- end }}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          volumeMounts:
            - {name: tls, mountPath: /consul/tls, readOnly: true}
      volumes:
        - name: tls
          secret:
            secretName: {{ include "conclave.secret" . | quote }}
            items: [{key: ca.crt, path: ca.crt}]
{{- end }}
