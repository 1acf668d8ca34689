{{- /* `helm upgrade --reuse-values` from a release without this value leaves it out. */}}
{{- if (.Values.gateway).enabled }}
{{- $gateway := .Values.gateway }}
{{- $namespace := $gateway.namespace | default .Release.Namespace }}
{{- if and .Values.namespaced (ne $namespace .Release.Namespace) }}
{{- fail "with namespaced=true the operator serves only the release's namespace: leave gateway.namespace empty" }}
{{- end }}
{{- $flags := include "dynamod.gatewayFlags" $gateway | fromJson }}
{{- $port := get $flags "--port" | default "8000" }}
{{- $metricsPort := get $flags "--metrics-port" | default "8080" }}
{{- if eq $port $metricsPort }}
{{- fail (printf "gateway.extraArgs: --port and --metrics-port are both %s: change one" $port) }}
{{- end }}
{{- $drainDelay := get $flags "--drain-delay" | default "5s" | include "dynamod.seconds" }}
{{- $drainLimit := get $flags "--drain-limit" | default (print $gateway.drainSeconds "s") | include "dynamod.seconds" }}
{{- /* The default limit is for planned stops. A failed probe and `dynamod down` allow 60 s. */}}
{{- $hasDefaultLimit := and (not (hasKey $flags "--drain-limit")) (eq $drainLimit "1800") }}
{{- $shortGrace := add $drainDelay 60 10 }}
{{- $env := $gateway.env | default list }}
{{- $isExposed := or ($gateway.httpRoute).enabled (has $gateway.service.type (list "LoadBalancer" "NodePort")) }}
{{- $hasKeys := or $gateway.apiKeysSecret (hasKey $flags "--api-keys-file") (contains "DYNAMOD_API_KEYS_FILE" (toJson $env)) }}
{{- if and $isExposed (not $hasKeys) (not $gateway.allowAnonymous) }}
{{- fail "the gateway would be open beyond the cluster: require keys with gateway.apiKeysSecret, or set gateway.allowAnonymous=true" }}
{{- end }}
{{- if hasKey $flags "--publish-from" }}
{{- /* A gateway that already publishes without the variable, as in release 0.5.0, may go on so. */}}
{{- $variable := "DYNAMOD_REQUIRE_LASTING_CACHE" }}
{{- $stored := lookup "apps/v1" "Deployment" $namespace "dynamod-gateway" | dig "spec" "template" "spec" "containers" list | toJson }}
{{- $isEarlierUse := and (contains "--publish-from" $stored) (not (contains $variable $stored)) }}
{{- if not (or $isEarlierUse (contains $variable (toJson $env))) }}
{{- $env = append $env (dict "name" $variable "value" "true") }}
{{- end }}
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
{{- if or (hasKey $flags "--publish-from") (hasKey $flags "--adapters-from") }}
- {apiGroups: [nvidia.com], resources: [dynamomodels], verbs: [get, list, watch, create, patch, delete]}
{{- else }}
- {apiGroups: [nvidia.com], resources: [dynamomodels], verbs: [list, watch]}
{{- end }}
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
  {{- with $gateway.service.ipFamilyPolicy | default (eq $gateway.service.type "ClusterIP" | ternary "PreferDualStack" "") }}
  ipFamilyPolicy: {{ . }}
  {{- end }}
  selector: {{ toJson $selector }}
  ports:
  - {name: {{ empty (or $gateway.tlsSecret (get $flags "--tls-cert-file")) | ternary "http" "https" }}, port: {{ $gateway.service.port }}, targetPort: http, protocol: TCP}
{{- if ($gateway.httpRoute).enabled }}
{{- $route := $gateway.httpRoute }}
{{- if not $route.parentRefs }}
{{- fail "gateway.httpRoute.parentRefs is empty: name the Gateway, as [{name: GATEWAY, namespace: NAMESPACE}]" }}
{{- end }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  {{- toYaml $metadata | nindent 2 }}
  {{- with $route.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  parentRefs: {{ toJson $route.parentRefs }}
  {{- with $route.hostnames }}
  hostnames: {{ toJson . }}
  {{- end }}
  rules:
  - matches:
    - path: {type: PathPrefix, value: /}
    backendRefs:
    - {name: dynamod-gateway, port: {{ $gateway.service.port }}}
    {{- with $route.requestTimeout }}
    timeouts: {request: {{ quote . }}}
    {{- end }}
{{- end }}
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
      {{- $shutdown := ternary (dict "dynamod.dev/shutdown-seconds" (toString $shortGrace)) (dict) $hasDefaultLimit }}
      {{- with merge (dict) (.Values.podAnnotations | default dict) $shutdown }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: dynamod-gateway
      terminationGracePeriodSeconds: {{ add $drainDelay $drainLimit 10 }}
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
      {{- range $index, $name := $gateway.extraSecrets }}
      - name: secret-{{ $index }}
        secret: {secretName: {{ quote $name }}}
      {{- end }}
      containers:
      - name: gateway
        image: {{ include "dynamod.image" . | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - gateway
        - --namespace={{ $namespace }}
        {{- if not (hasKey $flags "--drain-limit") }}
        - --drain-limit={{ $gateway.drainSeconds }}s
        {{- end }}
        {{- if not (hasKey $flags "--agent-token-file") }}
        - --agent-token-file=/dynamod/agent-token/token
        {{- end }}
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
        {{- with $env }}
        env: {{ toJson . }}
        {{- end }}
        ports:
        - {name: http, containerPort: {{ $port }}, protocol: TCP}
        - {name: metrics, containerPort: {{ $metricsPort }}, protocol: TCP}
        livenessProbe:
          httpGet: {path: /livez, port: metrics}
          periodSeconds: 20
          timeoutSeconds: 4
          {{- if $hasDefaultLimit }}
          terminationGracePeriodSeconds: {{ $shortGrace }}
          {{- end }}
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
        {{- range $index, $name := $gateway.extraSecrets }}
        - {name: secret-{{ $index }}, mountPath: /dynamod/secrets/{{ $name }}, readOnly: true}
        {{- end }}
{{- else if ((.Values.gateway).httpRoute).enabled }}
{{- fail "gateway.httpRoute.enabled needs gateway.enabled=true" }}
{{- end }}
