apiVersion: v1
kind: ServiceAccount
metadata:
  name: dynamo-operator
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dynamod.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: dynamo-operator
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dynamod.labels" . | nindent 4 }}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [dynamod-operator], verbs: [get, patch]}
- {apiGroups: [""], resources: [serviceaccounts/token], resourceNames: [dynamo-operator], verbs: [create]}
{{- if .Values.namespaced }}
{{ include "dynamod.controllerRules" . }}
{{- else }}
- {apiGroups: [""], resources: [secrets], verbs: [create]}
- {apiGroups: [""], resources: [secrets], resourceNames: [dynamod-webhook-ca], verbs: [get, patch]}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dynamo-operator
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dynamod.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: dynamo-operator}
subjects:
- {kind: ServiceAccount, name: dynamo-operator, namespace: {{ .Release.Namespace | quote }}}
{{- if not .Values.namespaced }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dynamo-operator
  labels: {{- include "dynamod.labels" . | nindent 4 }}
rules:
{{ include "dynamod.controllerRules" . }}
- apiGroups: [admissionregistration.k8s.io]
  resources: [validatingwebhookconfigurations]
  resourceNames: [dynamo-operator-validating]
  verbs: [get, list, watch, patch]
{{- if include "dynamod.graphs" . }}
- apiGroups: [admissionregistration.k8s.io]
  resources: [mutatingwebhookconfigurations]
  resourceNames: [dynamo-operator-mutating]
  verbs: [get, list, watch, patch]
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: {{- include "dynamod.convertedDefinitions" . | nindent 2 }}
  verbs: [get, list, watch, patch]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dynamo-operator
  labels: {{- include "dynamod.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: dynamo-operator}
subjects:
- {kind: ServiceAccount, name: dynamo-operator, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
