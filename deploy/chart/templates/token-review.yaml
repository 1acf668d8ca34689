{{- with (.Values.tokenReview).namespaces }}
{{- if $.Values.namespaced }}
{{- fail "tokenReview needs a ClusterRole, which namespaced=true rules out: see docs/platforms.md for the commands" }}
{{- end }}
{{- $metadata := omit (include "dynamod.workerMetadata" (list $ "dynamod-token-review" "") | fromYaml) "namespace" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{- toYaml $metadata | nindent 2 }}
rules:
- {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {{- toYaml $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: dynamod-token-review}
subjects:
{{- range . }}
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: {{ print "system:serviceaccounts:" . | quote }}}
{{- end }}
{{- end }}
