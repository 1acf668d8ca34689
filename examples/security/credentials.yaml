# A model that is read with its own credentials, by the workers of the graph my-fleet.
apiVersion: v1
kind: Secret
metadata:
  name: team-a
  labels:
    dynamod.dev/source-credentials: "true"
  annotations:
    dynamod.dev/allowed-sources: s3://my-bucket/loras/
stringData:
  AWS_ACCESS_KEY_ID: replace-me
  AWS_SECRET_ACCESS_KEY: replace-me
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: read-team-a
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [team-a]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: read-team-a
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: read-team-a
subjects:
  - kind: ServiceAccount
    name: my-fleet-k8s-service-discovery
---
apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: private
spec:
  modelName: private
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: s3://my-bucket/loras/my-lora
    secretRef:
      name: team-a
