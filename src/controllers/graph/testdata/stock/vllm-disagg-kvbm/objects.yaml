---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vllm-disagg-kvbm-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: vllm-disagg-kvbm-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vllm-disagg-kvbm-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: vllm-disagg-kvbm-k8s-service-discovery
rules:
- {apiGroups: [""], resources: [endpoints], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
- apiGroups: [nvidia.com]
  resources: [dynamoworkermetadatas]
  verbs: [create, get, list, watch, update, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vllm-disagg-kvbm-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: vllm-disagg-kvbm-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: vllm-disagg-kvbm-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: vllm-disagg-kvbm-k8s-service-discovery, namespace: demo}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: vllm-disagg-kvbm-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
  annotations: {dynamod.dev/source: e4332431e58e1aa5, dynamod.dev/worker-suffix: d0d010ab}
spec:
  backendFramework: vllm
  name: Frontend
  type: frontend
  podTemplate:
    spec: {containers: [{name: main, image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"}]}
    metadata: {annotations: {dynamod.dev/namespace-scope: minted}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: vllm-disagg-kvbm-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector: {matchLabels: {nvidia.com/selector: vllm-disagg-kvbm-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
        nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: vllm-disagg-kvbm-frontend
      annotations: {dynamod.dev/namespace-scope: minted, dynamod.dev/shutdown-seconds: "60"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3]
        args: [-m, dynamo.frontend]
        livenessProbe:
          httpGet: {path: /live, port: http, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 1
          failureThreshold: 3
          initialDelaySeconds: 15
          terminationGracePeriodSeconds: 60
        readinessProbe:
          httpGet: {path: /health, port: http, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 3
          failureThreshold: 3
          initialDelaySeconds: 10
        ports: [{containerPort: 8000, name: http, protocol: TCP}]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-vllm-disagg-kvbm}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: vllm-disagg-kvbm}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        - {name: DYN_NAMESPACE_PREFIX, value: demo-vllm-disagg-kvbm-d0d0}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 1800
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: vllm-disagg-kvbm-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: vllm-disagg-kvbm-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: vllm-disagg-kvbm-decode
  namespace: demo
  labels:
    nvidia.com/dynamo-component: decode
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
  annotations: {dynamod.dev/source: 93c5beb75c98debf, dynamod.dev/worker-suffix: d0d010ab}
spec:
  backendFramework: vllm
  name: decode
  type: worker
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-8B, --disaggregation-mode, decode, --enforce-eager]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        resources: {limits: {nvidia.com/gpu: "2"}, requests: {nvidia.com/gpu: "2"}}
  replicas: 2
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: vllm-disagg-kvbm-decode
  namespace: demo
  labels:
    nvidia.com/dynamo-component: decode
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
spec:
  selector: {matchLabels: {nvidia.com/selector: vllm-disagg-kvbm-decode}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: decode
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
        nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
        nvidia.com/dynamo-worker-hash: d0d010ab
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: vllm-disagg-kvbm-decode
      annotations: {dynamod.dev/source: 93c5beb75c98debf, dynamod.dev/shutdown-seconds: "5"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-8B, --disaggregation-mode, decode, --enforce-eager]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        resources: {limits: {nvidia.com/gpu: "2"}, requests: {nvidia.com/gpu: "2"}}
        livenessProbe:
          httpGet: {path: /live, port: system, scheme: HTTP}
          periodSeconds: 5
          timeoutSeconds: 4
          failureThreshold: 3
        readinessProbe:
          httpGet: {path: /health, port: system, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 4
          failureThreshold: 3
        startupProbe:
          httpGet: {path: /live, port: system, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 720
        ports:
        - {containerPort: 9090, name: system, protocol: TCP}
        - {containerPort: 19090, name: nixl, protocol: TCP}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-vllm-disagg-kvbm}
        - {name: DYN_COMPONENT, value: worker}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: vllm-disagg-kvbm}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYN_FORWARDPASS_METRIC_PORT, value: "20380"}
        - {name: DYN_HEALTH_CHECK_ENABLED, value: "false"}
        - {name: DYN_SYSTEM_ENABLED, value: "true"}
        - {name: DYN_SYSTEM_PORT, value: "9090"}
        - {name: DYN_SYSTEM_USE_ENDPOINT_HEALTH_STATUS, value: '["generate"]'}
        - {name: NIXL_TELEMETRY_ENABLE, value: "n"}
        - {name: NIXL_TELEMETRY_EXPORTER, value: prometheus}
        - {name: NIXL_TELEMETRY_PROMETHEUS_PORT, value: "19090"}
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d010ab}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "45"}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: vllm-disagg-kvbm-k8s-service-discovery
      enableServiceLinks: false
  replicas: 2
---
apiVersion: v1
kind: Service
metadata:
  name: vllm-disagg-kvbm-decode
  namespace: demo
  labels:
    nvidia.com/dynamo-component: decode
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
spec:
  selector:
    nvidia.com/dynamo-component: decode
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: vllm-disagg-kvbm-prefill
  namespace: demo
  labels:
    nvidia.com/dynamo-component: prefill
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
  annotations: {dynamod.dev/source: 1e89043f1e2f4310, dynamod.dev/worker-suffix: d0d010ab}
spec:
  backendFramework: vllm
  name: prefill
  type: worker
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-8B, --disaggregation-mode, prefill, --enforce-eager]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        env: [{name: DYN_KVBM_CPU_CACHE_GB, value: "100"}]
        resources: {limits: {memory: 250Gi, nvidia.com/gpu: "2"}, requests: {memory: 200Gi, nvidia.com/gpu: "2"}}
  replicas: 2
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: vllm-disagg-kvbm-prefill
  namespace: demo
  labels:
    nvidia.com/dynamo-component: prefill
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
spec:
  selector: {matchLabels: {nvidia.com/selector: vllm-disagg-kvbm-prefill}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: prefill
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
        nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
        nvidia.com/dynamo-worker-hash: d0d010ab
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: vllm-disagg-kvbm-prefill
      annotations: {dynamod.dev/source: 1e89043f1e2f4310, dynamod.dev/shutdown-seconds: "5"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-8B, --disaggregation-mode, prefill, --enforce-eager]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-vllm-disagg-kvbm}
        - {name: DYN_COMPONENT, value: worker}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: vllm-disagg-kvbm}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYN_FORWARDPASS_METRIC_PORT, value: "20380"}
        - {name: DYN_HEALTH_CHECK_ENABLED, value: "false"}
        - {name: DYN_SYSTEM_ENABLED, value: "true"}
        - {name: DYN_SYSTEM_PORT, value: "9090"}
        - {name: DYN_SYSTEM_USE_ENDPOINT_HEALTH_STATUS, value: '["generate"]'}
        - {name: NIXL_TELEMETRY_ENABLE, value: "n"}
        - {name: NIXL_TELEMETRY_EXPORTER, value: prometheus}
        - {name: NIXL_TELEMETRY_PROMETHEUS_PORT, value: "19090"}
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d010ab}
        - {name: DYN_KVBM_CPU_CACHE_GB, value: "100"}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "45"}
        resources: {limits: {memory: 250Gi, nvidia.com/gpu: "2"}, requests: {memory: 200Gi, nvidia.com/gpu: "2"}}
        livenessProbe:
          httpGet: {path: /live, port: system, scheme: HTTP}
          periodSeconds: 5
          timeoutSeconds: 4
          failureThreshold: 3
        readinessProbe:
          httpGet: {path: /health, port: system, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 4
          failureThreshold: 3
        startupProbe:
          httpGet: {path: /live, port: system, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 720
        ports:
        - {containerPort: 9090, name: system, protocol: TCP}
        - {containerPort: 19090, name: nixl, protocol: TCP}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: vllm-disagg-kvbm-k8s-service-discovery
      enableServiceLinks: false
  replicas: 2
---
apiVersion: v1
kind: Service
metadata:
  name: vllm-disagg-kvbm-prefill
  namespace: demo
  labels:
    nvidia.com/dynamo-component: prefill
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-kvbm
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
spec:
  selector:
    nvidia.com/dynamo-component: prefill
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-vllm-disagg-kvbm
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
