{{/* What the controllers need wherever they watch: in a ClusterRole, or in the Role when namespaced. */}}
{{- define "dynamod.controllerRules" -}}
- {apiGroups: [nvidia.com], resources: [dynamomodels], verbs: [get, list, watch, patch]}
- {apiGroups: [nvidia.com], resources: [dynamomodels/status], verbs: [patch]}
- {apiGroups: [apps], resources: [controllerrevisions], verbs: [list, create, delete]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [pods/status], verbs: [patch]}
- {apiGroups: [""], resources: [services], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch]}
{{- if include "dynamod.graphs" . }}
{{- /* Only to grant them to a graph's gateway that creates models. */}}
- {apiGroups: [nvidia.com], resources: [dynamomodels], verbs: [create, delete]}
- {apiGroups: [nvidia.com], resources: [dynamographdeployments], verbs: [get, list, watch, update, patch]}
- {apiGroups: [nvidia.com], resources: [dynamocomponentdeployments], verbs: [get, list, watch, create, patch, delete]}
- apiGroups: [nvidia.com]
  resources: [dynamographdeploymentscalingadapters, dynamoworkermetadatas]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [nvidia.com]
  resources: [dynamographdeployments/status, dynamocomponentdeployments/status, dynamographdeploymentscalingadapters/status]
  verbs: [patch]
- apiGroups: [nvidia.com]
  resources: [dynamographdeployments/finalizers, dynamocomponentdeployments/finalizers]
  verbs: [update]
- {apiGroups: [nvidia.com], resources: [dynamographdeploymentscalingadapters/scale], verbs: [get, update, patch]}
- {apiGroups: [apps], resources: [deployments], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
- {apiGroups: [leaderworkerset.x-k8s.io], resources: [leaderworkersets], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [inference.networking.k8s.io], resources: [inferencepools], verbs: [get, list, watch, create, patch, delete]}
- apiGroups: [inference.networking.x-k8s.io]
  resources: [inferencepools, inferenceobjectives, inferencemodelrewrites]
  verbs: [get, list, watch]
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [rbac.authorization.k8s.io], resources: [roles, rolebindings], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [""], resources: [serviceaccounts], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, create, patch]}
- {apiGroups: [""], resources: [endpoints], verbs: [get, list, watch]}
{{- end }}
{{- end }}
