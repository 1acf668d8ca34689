# LoRAEnabled: Frontend is beside workers that take adapters: it gets DYN_LORA_ENABLED=true
# CheckDynamoWorker: VllmDecodeWorker: dynamo.vllm before 1.5 may answer with the base model while an adapter reloads or is removed: upgrade it
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vllm-agg-lora-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: vllm-agg-lora-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vllm-agg-lora-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: vllm-agg-lora-k8s-service-discovery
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
  name: vllm-agg-lora-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: vllm-agg-lora-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: vllm-agg-lora-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: vllm-agg-lora-k8s-service-discovery, namespace: demo}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: vllm-agg-lora-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: vllm-agg-lora
    nvidia.com/dynamo-namespace: demo-vllm-agg-lora
  annotations: {dynamod.dev/source: df16caced742b5f7, dynamod.dev/worker-suffix: d0d0a216}
spec:
  backendFramework: vllm
  name: Frontend
  type: frontend
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        env: [{name: DYN_LORA_ENABLED, value: "true"}]
    metadata: {annotations: {dynamod.dev/namespace-scope: minted}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: vllm-agg-lora-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: vllm-agg-lora
    nvidia.com/dynamo-namespace: demo-vllm-agg-lora
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector: {matchLabels: {nvidia.com/selector: vllm-agg-lora-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: vllm-agg-lora
        nvidia.com/dynamo-namespace: demo-vllm-agg-lora
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: vllm-agg-lora-frontend
      annotations: {dynamod.dev/namespace-scope: minted, dynamod.dev/shutdown-seconds: "60"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-vllm-agg-lora}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: vllm-agg-lora}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        - {name: DYN_NAMESPACE_PREFIX, value: demo-vllm-agg-lora-d0d0}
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
      serviceAccountName: vllm-agg-lora-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: vllm-agg-lora-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: vllm-agg-lora
    nvidia.com/dynamo-namespace: demo-vllm-agg-lora
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-vllm-agg-lora
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: vllm-agg-lora-vllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-graph-deployment-name: vllm-agg-lora
    nvidia.com/dynamo-namespace: demo-vllm-agg-lora
  annotations: {dynamod.dev/source: 9595d41d469da4d2, dynamod.dev/worker-suffix: d0d0a216}
spec:
  backendFramework: vllm
  name: VllmDecodeWorker
  type: decode
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-0.6B, --enable-lora, --max-lora-rank, "64", --enforce-eager]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        env:
        - {name: DYN_LORA_ENABLED, value: "true"}
        - {name: DYN_LORA_PATH, value: /tmp/dynamo_loras_minio}
        - {name: DYN_SYSTEM_ENABLED, value: "true"}
        - {name: DYN_SYSTEM_PORT, value: "9090"}
        - {name: AWS_ENDPOINT, value: "http://minio:9000"}
        - {name: AWS_ACCESS_KEY_ID, valueFrom: {secretKeyRef: {name: minio-secret, key: AWS_ACCESS_KEY_ID}}}
        - name: AWS_SECRET_ACCESS_KEY
          valueFrom: {secretKeyRef: {name: minio-secret, key: AWS_SECRET_ACCESS_KEY}}
        - {name: AWS_REGION, value: us-east-1}
        - {name: AWS_ALLOW_HTTP, value: "true"}
        resources: {limits: {nvidia.com/gpu: "1"}}
  replicas: 1
  modelRef: {name: Qwen/Qwen3-0.6B}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: vllm-agg-lora-vllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: fb68f5a6
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-graph-deployment-name: vllm-agg-lora
    nvidia.com/dynamo-namespace: demo-vllm-agg-lora
    nvidia.com/dynamo-sub-component-type: decode
  annotations: {nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B}
spec:
  selector: {matchLabels: {nvidia.com/selector: vllm-agg-lora-vllmdecodeworker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-base-model-hash: fb68f5a6
        nvidia.com/dynamo-component: VllmDecodeWorker
        nvidia.com/dynamo-component-type: decode
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: vllm-agg-lora
        nvidia.com/dynamo-namespace: demo-vllm-agg-lora
        nvidia.com/dynamo-sub-component-type: decode
        nvidia.com/dynamo-worker-hash: d0d0a216
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: vllm-agg-lora-vllmdecodeworker
      annotations:
        nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B
        dynamod.dev/source: 9595d41d469da4d2
        dynamod.dev/shutdown-seconds: "5"
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-0.6B, --enable-lora, --max-lora-rank, "64", --enforce-eager]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-vllm-agg-lora}
        - {name: DYN_COMPONENT, value: decode}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: vllm-agg-lora}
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
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d0a216}
        - {name: DYN_LORA_ENABLED, value: "true"}
        - {name: DYN_LORA_PATH, value: /tmp/dynamo_loras_minio}
        - {name: AWS_ENDPOINT, value: "http://minio:9000"}
        - {name: AWS_ACCESS_KEY_ID, valueFrom: {secretKeyRef: {name: minio-secret, key: AWS_ACCESS_KEY_ID}}}
        - name: AWS_SECRET_ACCESS_KEY
          valueFrom: {secretKeyRef: {name: minio-secret, key: AWS_SECRET_ACCESS_KEY}}
        - {name: AWS_REGION, value: us-east-1}
        - {name: AWS_ALLOW_HTTP, value: "true"}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "45"}
        resources: {limits: {nvidia.com/gpu: "1"}}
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
      serviceAccountName: vllm-agg-lora-k8s-service-discovery
      enableServiceLinks: false
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: vllm-agg-lora-vllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: fb68f5a6
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: vllm-agg-lora
    nvidia.com/dynamo-namespace: demo-vllm-agg-lora
    nvidia.com/dynamo-sub-component-type: decode
  annotations: {nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B}
spec:
  selector:
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-component-type: decode
    nvidia.com/dynamo-namespace: demo-vllm-agg-lora
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
