{{- /*
Helm keeps these, because the pods' preStop hook needs them after a rollback has removed them from
the release.
*/}}
{{- $account := .Values.serviceAccount | default dict }}
{{- $name := include "conclave.account" . }}
{{- $keep := dict "helm.sh/resource-policy" "keep" }}
{{- if or $account.create $account.annotations }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "conclave.namedMetadata" (list . $name "server") | nindent 2 }}
  annotations: {{ merge (dict) ($account.annotations | default dict) $keep | toJson }}
automountServiceAccountToken: false
{{- end }}
{{- if dig "create" true (.Values.rbac | default dict) }}
{{- $set := print (include "conclave.name" .) "-server" }}
---
# Lets a server that is stopped read how many servers are wanted.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "conclave.metadata" (list . "server") | nindent 2 }}
  annotations: {{ toJson $keep }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [{{ $set }}]
    verbs: [get]
---
# Its name has that of the account, so that the pods of a former account keep their binding.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "conclave.namedMetadata" (list . (print $set "-" $name) "server") | nindent 2 }}
  annotations: {{ toJson $keep }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $set }}}
subjects:
  - {kind: ServiceAccount, name: {{ quote $name }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
