{{- $operator := .Values.operator }}
{{- if and (gt (int .Values.replicas) 1) (not $operator.leaderElect) }}
{{- fail "more than one replica needs operator.leaderElect=true" }}
{{- end }}
{{- $metricsPort := include "dynamod.port" $operator.metricsBindAddress }}
{{- $healthPort := include "dynamod.port" $operator.healthProbeBindAddress }}
{{- $volumes := .Values.volumes | default list }}
{{- $mounts := .Values.volumeMounts | default list }}
{{- if .Values.sourcePolicy }}
{{- $volumes = append $volumes (dict "name" "source-policy" "configMap" (dict "name" "dynamod-source-policy")) }}
{{- $mounts = append $mounts (dict "name" "source-policy" "mountPath" "/dynamod/source-policy" "readOnly" true) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dynamo-operator-controller-manager
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "dynamod.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  {{- if not $operator.leaderElect }}
  # Without a lease, the old pod must stop before the new one starts.
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  {{- end }}
  selector:
    matchLabels: {{- include "dynamod.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "dynamod.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: dynamo-operator
      terminationGracePeriodSeconds: 15
      {{- include "dynamod.podSettings" . | nindent 6 }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- with $volumes }}
      volumes: {{- toYaml . | nindent 6 }}
      {{- end }}
      containers:
      - name: manager
        image: {{ include "dynamod.image" . | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - operator
        - --leader-elect{{ if not $operator.leaderElect }}=false{{ end }}
        - {{ print "--metrics-bind-address=" $operator.metricsBindAddress | quote }}
        - {{ print "--health-probe-bind-address=" $operator.healthProbeBindAddress | quote }}
        - {{ print "--agent-image=" ($operator.agentImage | default (include "dynamod.image" .)) | quote }}
        - --service-account=dynamo-operator
        {{- if .Values.namespaced }}
        - --webhook-bind-address=0
        - --namespace={{ .Release.Namespace }}
        {{- else }}
        - {{ print "--webhook-bind-address=" $operator.webhookBindAddress | quote }}
        {{- with $operator.drainDelay }}
        - --drain-delay={{ . }}
        {{- end }}
        {{- end }}
        {{- if not (include "dynamod.graphs" .) }}
        - --controllers=model
        {{- end }}
        {{- if .Values.sourcePolicy }}
        - --source-policy=/dynamod/source-policy/policy.yaml
        {{- end }}
        {{- with (.Values.networkPolicy | default dict).scrapers }}
        - {{ print "--scrapers=" (toJson .) | quote }}
        {{- end }}
        {{- range $name, $value := omit $operator "leaderElect" "metricsBindAddress" "healthProbeBindAddress"
          "agentImage" "webhookBindAddress" "drainDelay" "controllers" }}
        {{- if $value }}
        - {{ printf "--%s=%v" (kebabcase $name) $value | quote }}
        {{- end }}
        {{- end }}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        {{- with .Values.env }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        {{- if not (has $metricsPort (list "0" $healthPort)) }}
        - {name: metrics, containerPort: {{ $metricsPort }}, protocol: TCP}
        {{- end }}
        - {name: health, containerPort: {{ $healthPort }}, protocol: TCP}
        {{- if not .Values.namespaced }}
        - {name: webhook, containerPort: {{ include "dynamod.port" $operator.webhookBindAddress }}, protocol: TCP}
        {{- end }}
        livenessProbe:
          httpGet: {path: /healthz, port: health}
          periodSeconds: 20
        readinessProbe:
          httpGet: {path: /readyz, port: health}
          periodSeconds: 5
        resources: {{ toJson .Values.resources }}
        securityContext: {{ toJson .Values.securityContext }}
        {{- with $mounts }}
        volumeMounts: {{- toYaml . | nindent 8 }}
        {{- end }}
