{{- /*
Runs after `helm uninstall` has removed the operator. It removes the operator's finalizers and turns
off the conversion webhook, so that the objects that stay can be deleted later.
*/}}
{{- define "dynamod.hookMetadata" -}}
name: dynamo-operator-uninstall
labels:
  app.kubernetes.io/name: dynamo-operator-uninstall
annotations:
  helm.sh/hook: post-delete
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{- define "dynamod.finalizerRule" -}}
- apiGroups: [nvidia.com]
  resources:
  - dynamomodels
  {{- if include "dynamod.graphs" . }}
  - dynamographdeployments
  - dynamocomponentdeployments
  - dynamographdeploymentscalingadapters
  {{- end }}
  verbs: [list, patch]
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  namespace: {{ .Release.Namespace | quote }}
  {{- include "dynamod.hookMetadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  namespace: {{ .Release.Namespace | quote }}
  {{- include "dynamod.hookMetadata" . | nindent 2 }}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [dynamod-operator], verbs: [get, delete]}
{{- if .Values.namespaced }}
{{ include "dynamod.finalizerRule" . }}
{{- else }}
- {apiGroups: [""], resources: [secrets], resourceNames: [dynamod-webhook-ca], verbs: [get, delete]}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  namespace: {{ .Release.Namespace | quote }}
  {{- include "dynamod.hookMetadata" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: dynamo-operator-uninstall}
subjects:
- {kind: ServiceAccount, name: dynamo-operator-uninstall, namespace: {{ .Release.Namespace | quote }}}
{{- if not .Values.namespaced }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "dynamod.hookMetadata" . | nindent 2 }}
rules:
{{ include "dynamod.finalizerRule" . }}
{{- if include "dynamod.graphs" . }}
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: {{- include "dynamod.convertedDefinitions" . | nindent 2 }}
  verbs: [get, patch]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "dynamod.hookMetadata" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: dynamo-operator-uninstall}
subjects:
- {kind: ServiceAccount, name: dynamo-operator-uninstall, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  namespace: {{ .Release.Namespace | quote }}
  {{- include "dynamod.hookMetadata" . | nindent 2 }}
    helm.sh/hook-weight: "1"
spec:
  backoffLimit: 3
  template:
    metadata:
      labels:
        {{- merge (dict "app.kubernetes.io/name" "dynamo-operator-uninstall") .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: dynamo-operator-uninstall
      restartPolicy: Never
      {{- include "dynamod.podSettings" . | nindent 6 }}
      containers:
      - name: uninstall
        image: {{ include "dynamod.image" . | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - uninstall
        - --keep-objects
        - --yes
        - --namespace={{ .Release.Namespace }}
        {{- if .Values.namespaced }}
        - --namespaced
        {{- end }}
        {{- if not (include "dynamod.graphs" .) }}
        - --controllers=model
        {{- end }}
        resources: {{ toJson .Values.resources }}
        securityContext: {{ toJson .Values.securityContext }}
        terminationMessagePolicy: FallbackToLogsOnError
