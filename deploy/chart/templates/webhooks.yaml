{{- /* One webhook, without a caBundle: the operator writes that field. */}}
{{- define "dynamod.webhook" -}}
- name: {{ .name }}
  admissionReviewVersions: [v1]
  clientConfig:
    service: {name: dynamo-operator-webhook-service, namespace: {{ .namespace | quote }}, path: {{ .path }}, port: 443}
  rules:
  - apiGroups: [nvidia.com]
    apiVersions: {{ eq .resource "dynamomodels" | ternary "[v1alpha1]" "[v1alpha1, v1beta1]" }}
    operations: [CREATE, UPDATE]
    resources: [{{ .resource }}]
    scope: Namespaced
  failurePolicy: {{ .failurePolicy }}
  matchPolicy: Equivalent
  sideEffects: None
  timeoutSeconds: 5
{{- end }}

{{- /* Skips updates that leave the given fields alone, so finalizers can be removed without an operator. */}}
{{- define "dynamod.needsValidation" -}}
{{- $changes := list }}
{{- range . }}
{{- $changes = append $changes
  (replace "FIELD" . "has(object.FIELD) != has(oldObject.FIELD) || has(object.FIELD) && object.FIELD != oldObject.FIELD") }}
{{- end -}}
matchConditions:
- name: needs-validation
  expression: request.operation == 'CREATE' || !has(object.metadata.deletionTimestamp) && ({{ join " || " $changes }})
{{- end }}

{{- if not .Values.namespaced }}
{{- $namespace := .Release.Namespace }}
apiVersion: v1
kind: Service
metadata:
  name: dynamo-operator-webhook-service
  namespace: {{ $namespace | quote }}
  labels: {{- include "dynamod.labels" . | nindent 4 }}
spec:
  selector: {{- include "dynamod.selector" . | nindent 4 }}
  ports:
  - {name: webhook, port: 443, targetPort: webhook, protocol: TCP}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: dynamo-operator-validating
  labels: {{- include "dynamod.labels" . | nindent 4 }}
webhooks:
{{ include "dynamod.webhook" (dict "name" "vdynamomodel.kb.io" "namespace" $namespace
  "resource" "dynamomodels" "failurePolicy" "Ignore"
  "path" "/validate-nvidia-com-v1alpha1-dynamomodel") }}
{{- if include "dynamod.graphs" . }}
{{ include "dynamod.webhook" (dict "name" "vdynamographdeployment.kb.io" "namespace" $namespace
  "resource" "dynamographdeployments" "failurePolicy" "Fail"
  "path" "/validate/nvidia.com/v1beta1/dynamographdeployments") }}
  {{- include "dynamod.needsValidation" (list "spec" "metadata.annotations") | nindent 2 }}
{{ include "dynamod.webhook" (dict "name" "vdynamocomponentdeployment.kb.io" "namespace" $namespace
  "resource" "dynamocomponentdeployments" "failurePolicy" "Fail"
  "path" "/validate/nvidia.com/v1beta1/dynamocomponentdeployments") }}
  {{- include "dynamod.needsValidation" (list "spec") | nindent 2 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: dynamo-operator-mutating
  labels: {{- include "dynamod.labels" . | nindent 4 }}
webhooks:
{{ include "dynamod.webhook" (dict "name" "mdynamographdeployment.kb.io" "namespace" $namespace
  "resource" "dynamographdeployments" "failurePolicy" "Ignore"
  "path" "/mutate/nvidia.com/v1beta1/dynamographdeployments") }}
{{ include "dynamod.webhook" (dict "name" "mdynamocomponentdeploymentv1beta1.kb.io" "namespace" $namespace
  "resource" "dynamocomponentdeployments" "failurePolicy" "Ignore"
  "path" "/mutate-nvidia-com-v1beta1-dynamocomponentdeployment") }}
  matchConditions:
  - name: has-no-name
    expression: request.operation == 'CREATE' && (!has(object.spec.name) || object.spec.name == '')
{{- end }}
{{- end }}
