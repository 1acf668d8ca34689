{{- /* The operator rereads the mounted file, so its pod has no checksum of it. */}}
{{- with .Values.sourcePolicy }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: dynamod-source-policy
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "dynamod.labels" $ | nindent 4 }}
data:
  policy.yaml: |
    {{- toYaml . | nindent 4 }}
{{- end }}
