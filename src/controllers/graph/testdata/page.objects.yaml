# LoRAEnabled: Frontend is beside workers that take adapters: it gets DYN_LORA_ENABLED=true
# CommandAdded: Worker has arguments and no command: it runs python3 -m dynamo.vllm, as backendFramework says
# LoRAEnabled: Worker has a modelRef, so adapters may be loaded on it: it gets DYN_LORA_ENABLED=true and --enable-lora (the annotation dynamod.dev/lora: "false" on it turns that off)
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: my-deployment-k8s-service-discovery
  namespace: default
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: my-deployment-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: my-deployment-k8s-service-discovery-role
  namespace: default
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: my-deployment-k8s-service-discovery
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
  name: my-deployment-k8s-service-discovery-binding
  namespace: default
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: my-deployment-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: my-deployment-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: my-deployment-k8s-service-discovery, namespace: default}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: my-deployment-frontend
  namespace: default
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: my-deployment
    nvidia.com/dynamo-namespace: default-my-deployment
  annotations: {dynamod.dev/source: 79b52821defb3691, dynamod.dev/worker-suffix: d0d0dfb6}
spec:
  backendFramework: vllm
  name: Frontend
  type: frontend
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest"
        env: [{name: DYN_LORA_ENABLED, value: "true"}]
    metadata: {annotations: {dynamod.dev/namespace-scope: minted}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: my-deployment-frontend
  namespace: default
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: my-deployment
    nvidia.com/dynamo-namespace: default-my-deployment
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector: {matchLabels: {nvidia.com/selector: my-deployment-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: my-deployment
        nvidia.com/dynamo-namespace: default-my-deployment
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: my-deployment-frontend
      annotations: {dynamod.dev/namespace-scope: minted, dynamod.dev/shutdown-seconds: "60"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest"
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: default-my-deployment}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: my-deployment}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: default}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        - {name: DYN_NAMESPACE_PREFIX, value: default-my-deployment-d0d0}
        - {name: DYN_LORA_ENABLED, value: "true"}
        - {name: DYN_LORA_ALLOCATION_ENABLED, value: "false"}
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
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 1800
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: my-deployment-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: my-deployment-frontend
  namespace: default
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: my-deployment
    nvidia.com/dynamo-namespace: default-my-deployment
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: default-my-deployment
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: my-deployment-worker
  namespace: default
  labels:
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-graph-deployment-name: my-deployment
    nvidia.com/dynamo-namespace: default-my-deployment
  annotations: {dynamod.dev/source: ed461855a7479842, dynamod.dev/worker-suffix: d0d0dfb6}
spec:
  backendFramework: vllm
  name: Worker
  type: worker
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest"
        args: [--model, Qwen/Qwen3-0.6B, --tensor-parallel-size, "1", --enable-lora]
        resources: {limits: {nvidia.com/gpu: "1"}}
        command: [python3, -m, dynamo.vllm]
        env: [{name: DYN_LORA_ENABLED, value: "true"}]
  replicas: 2
  modelRef: {name: Qwen/Qwen3-0.6B}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: my-deployment-worker
  namespace: default
  labels:
    nvidia.com/dynamo-base-model-hash: fb68f5a6
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-graph-deployment-name: my-deployment
    nvidia.com/dynamo-namespace: default-my-deployment
  annotations: {nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B}
spec:
  selector: {matchLabels: {nvidia.com/selector: my-deployment-worker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-base-model-hash: fb68f5a6
        nvidia.com/dynamo-component: Worker
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: my-deployment
        nvidia.com/dynamo-namespace: default-my-deployment
        nvidia.com/dynamo-worker-hash: d0d0dfb6
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: my-deployment-worker
      annotations:
        nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B
        dynamod.dev/source: ed461855a7479842
        dynamod.dev/shutdown-seconds: "5"
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest"
        args: [--model, Qwen/Qwen3-0.6B, --tensor-parallel-size, "1", --enable-lora]
        resources: {limits: {nvidia.com/gpu: "1"}}
        command: [python3, -m, dynamo.vllm]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: default-my-deployment}
        - {name: DYN_COMPONENT, value: worker}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: my-deployment}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: default}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYN_FORWARDPASS_METRIC_PORT, value: "20380"}
        - {name: DYN_HEALTH_CHECK_ENABLED, value: "false"}
        - {name: DYN_SYSTEM_ENABLED, value: "true"}
        - {name: DYN_SYSTEM_PORT, value: "9090"}
        - {name: DYN_SYSTEM_USE_ENDPOINT_HEALTH_STATUS, value: '["generate"]'}
        - {name: NIXL_TELEMETRY_ENABLE, value: "n"}
        - {name: NIXL_TELEMETRY_EXPORTER, value: prometheus}
        - {name: NIXL_TELEMETRY_PROMETHEUS_PORT, value: "19090"}
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d0dfb6}
        - {name: DYN_LORA_ENABLED, value: "true"}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "45"}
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
      serviceAccountName: my-deployment-k8s-service-discovery
      enableServiceLinks: false
  replicas: 2
---
apiVersion: v1
kind: Service
metadata:
  name: my-deployment-worker
  namespace: default
  labels:
    nvidia.com/dynamo-base-model-hash: fb68f5a6
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: my-deployment
    nvidia.com/dynamo-namespace: default-my-deployment
  annotations: {nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B}
spec:
  selector:
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: default-my-deployment
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
