{{- $policy := .Values.networkPolicy | default dict }}
{{- range $policy.namespaces }}
{{- $first := int $policy.systemPorts.first }}
{{- $last := int $policy.systemPorts.last }}
{{- $namespace := . }}
{{- $otherPorts := list (dict "protocol" "TCP" "port" 1 "endPort" (sub $first 1)) (dict "protocol" "TCP" "port" (add1 $last) "endPort" 65535) (dict "protocol" "UDP") }}
{{- if gt $first $last }}
{{- fail "networkPolicy.systemPorts.first must not be above .last" }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "dynamod.workerMetadata" (list $ "dynamod-workers" .) | nindent 2 }}
spec:
  podSelector:
    matchExpressions: [{key: nvidia.com/dynamo-base-model-hash, operator: Exists}]
  policyTypes: [Ingress]
  ingress:
  - ports: [{protocol: TCP, port: {{ $first }}, endPort: {{ $last }}}]
    from:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: {{ quote $.Release.Namespace }}}
      podSelector:
        matchLabels: {{- include "dynamod.selector" $ | nindent 10 }}
    # Dynamo's frontend fetches the model's tokenizer and configuration from a worker's system port.
    - podSelector:
        matchExpressions: [{key: nvidia.com/dynamo-component-type, operator: In, values: [gateway, frontend]}]
    # Agents copy adapters from each other.
    - podSelector:
        matchExpressions: [{key: nvidia.com/dynamo-base-model-hash, operator: Exists}]
    # They also copy base weights, which followers and workers without adapters hold too.
    - podSelector:
        matchLabels: {dynamod.dev/managed-weights: "true"}
    {{- with $policy.scrapers }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- /* Dynamo's request plane, events and KV transfer take any free port. An empty `from` would admit everyone. */}}
  {{- with $policy.clients }}
  - ports: {{ toJson $otherPorts }}
    from: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- /* In a LeaderWorkerSet, the agents of a leader and its followers call each other, and the ranks take any free port. */}}
{{- $leader := "nvidia.com/dynamo-base-model-hash" }}
{{- $follower := "dynamod.dev/follower" }}
{{- range $name, $labels := dict "dynamod-leaders" (list $leader $follower) "dynamod-followers" (list $follower $leader) }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "dynamod.workerMetadata" (list $ $name $namespace) | nindent 2 }}
spec:
  podSelector:
    matchExpressions:
    - {key: leaderworkerset.sigs.k8s.io/name, operator: Exists}
    - {key: {{ first $labels }}, operator: Exists}
  policyTypes: [Ingress]
  ingress:
  - ports: [{protocol: TCP, port: {{ $first }}, endPort: {{ $last }}}]
    from:
    - podSelector:
        matchExpressions: [{key: {{ last $labels }}, operator: Exists}]
    {{- if eq (first $labels) $follower }}
    # A follower gets its base weights as every worker does: from the operator's orders and from peers.
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: {{ quote $.Release.Namespace }}}
      podSelector:
        matchLabels: {{- include "dynamod.selector" $ | nindent 10 }}
    - podSelector:
        matchLabels: {dynamod.dev/managed-weights: "true"}
    {{- end }}
    {{- with $policy.scrapers }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  - ports: {{ toJson $otherPorts }}
    from:
    - podSelector:
        matchExpressions: [{key: leaderworkerset.sigs.k8s.io/name, operator: Exists}]
    {{- with $policy.clients }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
