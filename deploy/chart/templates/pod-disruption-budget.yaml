{{- if .Values.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dynamo-operator
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dynamod.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ toJson .Values.podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels: {{- include "dynamod.selector" . | nindent 6 }}
{{- end }}
