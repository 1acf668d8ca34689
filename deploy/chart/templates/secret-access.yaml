{{- range $index, $entry := .Values.secretAccess }}
{{- $name := printf "dynamod-source-credentials-%d" $index }}
{{- $metadata := include "dynamod.workerMetadata" (list $ $name .namespace) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata | nindent 2 }}
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson .secrets }}, verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
{{- range .graphs }}
- {kind: ServiceAccount, name: {{ print . "-k8s-service-discovery" | quote }}, namespace: {{ quote $entry.namespace }}}
{{- end }}
{{- range .serviceAccounts }}
- {kind: ServiceAccount, name: {{ quote . }}, namespace: {{ quote $entry.namespace }}}
{{- end }}
{{- end }}
