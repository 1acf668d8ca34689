---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: disagg-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: disagg-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: disagg-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: disagg-k8s-service-discovery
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
  name: disagg-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: disagg-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: disagg-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: disagg-k8s-service-discovery, namespace: demo}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: disagg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: disagg
    nvidia.com/dynamo-namespace: demo-disagg
  annotations: {dynamod.dev/source: 9ba69c5e572f831a, dynamod.dev/worker-suffix: d0d0db4e}
spec:
  backendFramework: vllm
  name: Frontend
  type: frontend
  podTemplate:
    spec:
      containers: [{name: main, image: "example.test/vllm-runtime:1.3.0", env: [{name: HF_HOME, value: /cache}]}]
    metadata: {annotations: {dynamod.dev/namespace-scope: minted}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: disagg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: disagg
    nvidia.com/dynamo-namespace: demo-disagg
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector: {matchLabels: {nvidia.com/selector: disagg-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: disagg
        nvidia.com/dynamo-namespace: demo-disagg
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: disagg-frontend
      annotations: {dynamod.dev/namespace-scope: minted, dynamod.dev/shutdown-seconds: "60"}
    spec:
      containers:
      - name: main
        image: "example.test/vllm-runtime:1.3.0"
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-disagg}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: disagg}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        - {name: DYN_NAMESPACE_PREFIX, value: demo-disagg-d0d0}
        - {name: HF_HOME, value: /cache}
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
      serviceAccountName: disagg-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: disagg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: disagg
    nvidia.com/dynamo-namespace: demo-disagg
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-disagg
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: disagg-prefill
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Prefill
    nvidia.com/dynamo-graph-deployment-name: disagg
    nvidia.com/dynamo-namespace: demo-disagg
  annotations: {dynamod.dev/source: f1f542e3c0fd5d8b, dynamod.dev/worker-suffix: d0d0db4e}
spec:
  backendFramework: vllm
  name: Prefill
  type: prefill
  podTemplate:
    spec:
      containers:
      - name: main
        image: "example.test/vllm-runtime:1.3.0"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-0.6B, --disaggregation-mode, prefill]
        resources: {limits: {nvidia.com/gpu: "1"}}
        env: [{name: HF_HOME, value: /cache}]
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: disagg-prefill
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Prefill
    nvidia.com/dynamo-graph-deployment-name: disagg
    nvidia.com/dynamo-namespace: demo-disagg
    nvidia.com/dynamo-sub-component-type: prefill
spec:
  selector: {matchLabels: {nvidia.com/selector: disagg-prefill}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Prefill
        nvidia.com/dynamo-component-type: prefill
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: disagg
        nvidia.com/dynamo-namespace: demo-disagg
        nvidia.com/dynamo-sub-component-type: prefill
        nvidia.com/dynamo-worker-hash: d0d0db4e
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: disagg-prefill
      annotations: {dynamod.dev/source: f1f542e3c0fd5d8b, dynamod.dev/shutdown-seconds: "5"}
    spec:
      containers:
      - name: main
        image: "example.test/vllm-runtime:1.3.0"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-0.6B, --disaggregation-mode, prefill]
        resources: {limits: {nvidia.com/gpu: "1"}}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-disagg}
        - {name: DYN_COMPONENT, value: prefill}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: disagg}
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
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d0db4e}
        - {name: HF_HOME, value: /cache}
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
      serviceAccountName: disagg-k8s-service-discovery
      enableServiceLinks: false
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: disagg-prefill
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Prefill
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: disagg
    nvidia.com/dynamo-namespace: demo-disagg
    nvidia.com/dynamo-sub-component-type: prefill
spec:
  selector:
    nvidia.com/dynamo-component: Prefill
    nvidia.com/dynamo-component-type: prefill
    nvidia.com/dynamo-namespace: demo-disagg
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: disagg-decode
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Decode
    nvidia.com/dynamo-graph-deployment-name: disagg
    nvidia.com/dynamo-namespace: demo-disagg
  annotations: {dynamod.dev/source: d719f30f7c7a0656, dynamod.dev/worker-suffix: d0d0db4e}
spec:
  backendFramework: vllm
  name: Decode
  type: decode
  podTemplate:
    spec:
      containers:
      - name: main
        image: "example.test/vllm-runtime:1.3.0"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-0.6B, --disaggregation-mode, decode]
        resources: {limits: {nvidia.com/gpu: "1"}}
        env: [{name: HF_HOME, value: /cache}]
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: disagg-decode
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Decode
    nvidia.com/dynamo-graph-deployment-name: disagg
    nvidia.com/dynamo-namespace: demo-disagg
    nvidia.com/dynamo-sub-component-type: decode
spec:
  selector: {matchLabels: {nvidia.com/selector: disagg-decode}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Decode
        nvidia.com/dynamo-component-type: decode
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: disagg
        nvidia.com/dynamo-namespace: demo-disagg
        nvidia.com/dynamo-sub-component-type: decode
        nvidia.com/dynamo-worker-hash: d0d0db4e
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: disagg-decode
      annotations: {dynamod.dev/source: d719f30f7c7a0656, dynamod.dev/shutdown-seconds: "5"}
    spec:
      containers:
      - name: main
        image: "example.test/vllm-runtime:1.3.0"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-0.6B, --disaggregation-mode, decode]
        resources: {limits: {nvidia.com/gpu: "1"}}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-disagg}
        - {name: DYN_COMPONENT, value: decode}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: disagg}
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
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d0db4e}
        - {name: HF_HOME, value: /cache}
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
      serviceAccountName: disagg-k8s-service-discovery
      enableServiceLinks: false
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: disagg-decode
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Decode
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: disagg
    nvidia.com/dynamo-namespace: demo-disagg
    nvidia.com/dynamo-sub-component-type: decode
spec:
  selector:
    nvidia.com/dynamo-component: Decode
    nvidia.com/dynamo-component-type: decode
    nvidia.com/dynamo-namespace: demo-disagg
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
