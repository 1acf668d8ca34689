{{- /*
The CRDs are templates because Helm never upgrades a chart's crds/ directory. They carry
helm.sh/resource-policy: keep, and no caBundle: the operator owns that field.
*/}}
{{- if .Values.crds.install }}
{{- if not (.Files.Get "definitions/nvidia.com_dynamomodels.yaml") }}
{{- fail "this copy of the chart has no CRDs in definitions/: use a complete copy, or apply deploy/crds and set crds.install=false" }}
{{- end }}
{{- range $path, $_ := .Files.Glob "definitions/*.yaml" }}
{{- if or (include "dynamod.graphs" $) (hasSuffix "_dynamomodels.yaml" $path) }}
{{- $crd := $.Files.Get $path | fromYaml }}
{{- with $crd.spec.conversion }}
{{- $_ := set .webhook.clientConfig.service "namespace" $.Release.Namespace }}
{{- end }}
{{- if $.Values.namespaced }}
{{- /* No conversion webhook runs, so the CRD has only its storage version. */}}
{{- range $crd.spec.versions }}
{{- if .storage }}{{ $_ := set $crd.spec "versions" (list .) }}{{ end }}
{{- end }}
{{- end }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}
{{- end }}
