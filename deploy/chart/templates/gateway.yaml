{{- /* `helm upgrade --reuse-values` from a release without this value leaves it out. */}}
{{- if (.Values.gateway).enabled }}
{{- $gateway := .Values.gateway }}
{{- $namespace := $gateway.namespace | default .Release.Namespace }}
{{- if and .Values.namespaced (ne $namespace .Release.Namespace) }}
{{- fail "with namespaced=true the operator serves only the release's namespace: leave gateway.namespace empty" }}
{{- end }}
{{- $selector := dict "app.kubernetes.io/name" "dynamod-gateway" }}
{{- /* `dynamod uninstall` finds the objects by their labels. */}}
{{- $labels := merge (dict "dynamod.dev/operator-namespace" .Release.Namespace) $selector (include "dynamod.labels" . | fromYaml) }}
{{- $metadata := dict "name" "dynamod-gateway" "namespace" $namespace "labels" $labels }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- toYaml $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- toYaml $metadata | nindent 2 }}
rules:
- {apiGroups: [nvidia.com], resources: [dynamomodels], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- toYaml $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: dynamod-gateway}
subjects:
- {kind: ServiceAccount, name: dynamod-gateway, namespace: {{ $namespace | quote }}}
---
apiVersion: v1
kind: Service
metadata:
  {{- toYaml $metadata | nindent 2 }}
  {{- with $gateway.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $gateway.service.type }}
  selector: {{ toJson $selector }}
  ports:
  - {name: {{ empty $gateway.tlsSecret | ternary "http" "https" }}, port: {{ $gateway.service.port }}, targetPort: http, protocol: TCP}
{{- if $gateway.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  maxUnavailable: {{ toJson $gateway.podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels: {{ toJson $selector }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  {{- if not (kindIs "invalid" $gateway.replicas) }}
  replicas: {{ $gateway.replicas }}
  {{- end }}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 0}}
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      # `dynamod ask` finds gateways by the component type.
      labels: {{- merge (dict "nvidia.com/dynamo-component-type" "gateway") $selector .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: dynamod-gateway
      terminationGracePeriodSeconds: {{ add $gateway.drainSeconds 15 }}
      {{- include "dynamod.podSettings" . | nindent 6 }}
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector: {matchLabels: {{ toJson $selector }}}
      volumes:
      - name: agent-token
        projected:
          sources:
          - serviceAccountToken: {path: token, expirationSeconds: 14400, audience: {{ print "dynamod.dev/agent/" $namespace | quote }}}
      {{- with $gateway.tlsSecret }}
      - name: tls
        secret: {secretName: {{ quote . }}, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]}
      {{- end }}
      {{- with $gateway.apiKeysSecret }}
      - name: api-keys
        secret: {secretName: {{ quote . }}, items: [{key: keys, path: keys}]}
      {{- end }}
      containers:
      - name: gateway
        image: {{ include "dynamod.image" . | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - gateway
        - --namespace={{ $namespace }}
        - --drain-limit={{ $gateway.drainSeconds }}s
        - --agent-token-file=/dynamod/agent-token/token
        {{- range $gateway.baseModels }}
        - {{ print "--base-model=" . | replace "$" "$$" | quote }}
        {{- end }}
        {{- with $gateway.frontendUrl }}
        - {{ print "--frontend-url=" . | quote }}
        {{- end }}
        {{- if $gateway.tlsSecret }}
        - --tls-cert-file=/dynamod/tls/tls.crt
        - --tls-key-file=/dynamod/tls/tls.key
        {{- end }}
        {{- if $gateway.apiKeysSecret }}
        - --api-keys-file=/dynamod/api-keys/keys
        {{- end }}
        {{- range $gateway.extraArgs }}
        - {{ quote . }}
        {{- end }}
        ports:
        - {name: http, containerPort: 8000, protocol: TCP}
        - {name: metrics, containerPort: 8080, protocol: TCP}
        livenessProbe:
          httpGet: {path: /livez, port: metrics}
          periodSeconds: 20
          timeoutSeconds: 4
        readinessProbe:
          httpGet: {path: /readyz, port: metrics}
          periodSeconds: 2
          timeoutSeconds: 4
        resources: {{ toJson $gateway.resources }}
        securityContext: {{ toJson .Values.securityContext }}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - {name: agent-token, mountPath: /dynamod/agent-token, readOnly: true}
        {{- if $gateway.tlsSecret }}
        - {name: tls, mountPath: /dynamod/tls, readOnly: true}
        {{- end }}
        {{- if $gateway.apiKeysSecret }}
        - {name: api-keys, mountPath: /dynamod/api-keys, readOnly: true}
        {{- end }}
{{- end }}
