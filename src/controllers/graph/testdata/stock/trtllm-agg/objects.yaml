---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: trtllm-agg-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: trtllm-agg-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: trtllm-agg-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: trtllm-agg-k8s-service-discovery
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
  name: trtllm-agg-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: trtllm-agg-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: trtllm-agg-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: trtllm-agg-k8s-service-discovery, namespace: demo}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: trtllm-agg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: trtllm-agg
    nvidia.com/dynamo-namespace: demo-trtllm-agg
  annotations: {dynamod.dev/source: 22b7eb24cd4e03fb, dynamod.dev/worker-suffix: d0d0ef5b}
spec:
  backendFramework: trtllm
  name: Frontend
  type: frontend
  podTemplate:
    spec: {containers: [{name: main, image: "nvcr.io/nvidia/ai-dynamo/tensorrtllm-runtime:1.3.1"}]}
    metadata: {annotations: {dynamod.dev/namespace-scope: minted}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: trtllm-agg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: trtllm-agg
    nvidia.com/dynamo-namespace: demo-trtllm-agg
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector: {matchLabels: {nvidia.com/selector: trtllm-agg-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: trtllm-agg
        nvidia.com/dynamo-namespace: demo-trtllm-agg
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: trtllm-agg-frontend
      annotations: {dynamod.dev/namespace-scope: minted, dynamod.dev/shutdown-seconds: "60"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/tensorrtllm-runtime:1.3.1"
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
        - {name: DYN_NAMESPACE, value: demo-trtllm-agg}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: trtllm-agg}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        - {name: DYN_NAMESPACE_PREFIX, value: demo-trtllm-agg-d0d0}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 1800
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: trtllm-agg-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: trtllm-agg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: trtllm-agg
    nvidia.com/dynamo-namespace: demo-trtllm-agg
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-trtllm-agg
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: trtllm-agg-trtllmworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: TRTLLMWorker
    nvidia.com/dynamo-graph-deployment-name: trtllm-agg
    nvidia.com/dynamo-namespace: demo-trtllm-agg
  annotations: {dynamod.dev/source: 64d5bc5e21901246, dynamod.dev/worker-suffix: d0d0ef5b}
spec:
  backendFramework: trtllm
  name: TRTLLMWorker
  type: worker
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/tensorrtllm-runtime:1.3.1"
        command: [python3, -m, dynamo.trtllm]
        args: [--model-path, Qwen/Qwen3-0.6B, --extra-engine-args, /config/agg.yaml]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        resources: {limits: {nvidia.com/gpu: "1"}}
        volumeMounts: [{name: nvidia-config, mountPath: /config/agg.yaml, subPath: agg.yaml, readOnly: true}]
      volumes: [{name: nvidia-config, configMap: {name: nvidia-config}}]
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: trtllm-agg-trtllmworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: TRTLLMWorker
    nvidia.com/dynamo-graph-deployment-name: trtllm-agg
    nvidia.com/dynamo-namespace: demo-trtllm-agg
spec:
  selector: {matchLabels: {nvidia.com/selector: trtllm-agg-trtllmworker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: TRTLLMWorker
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: trtllm-agg
        nvidia.com/dynamo-namespace: demo-trtllm-agg
        nvidia.com/dynamo-worker-hash: d0d0ef5b
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: trtllm-agg-trtllmworker
      annotations: {dynamod.dev/source: 64d5bc5e21901246, dynamod.dev/shutdown-seconds: "5"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/tensorrtllm-runtime:1.3.1"
        command: [python3, -m, dynamo.trtllm]
        args: [--model-path, Qwen/Qwen3-0.6B, --extra-engine-args, /config/agg.yaml]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        resources: {limits: {nvidia.com/gpu: "1"}}
        volumeMounts:
        - {name: nvidia-config, mountPath: /config/agg.yaml, subPath: agg.yaml, readOnly: true}
        - {name: shared-memory, mountPath: /dev/shm}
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
        - {name: DYN_NAMESPACE, value: demo-trtllm-agg}
        - {name: DYN_COMPONENT, value: worker}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: trtllm-agg}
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
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d0ef5b}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "45"}
        terminationMessagePolicy: FallbackToLogsOnError
      volumes:
      - {name: nvidia-config, configMap: {name: nvidia-config}}
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: trtllm-agg-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: trtllm-agg-trtllmworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: TRTLLMWorker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: trtllm-agg
    nvidia.com/dynamo-namespace: demo-trtllm-agg
spec:
  selector:
    nvidia.com/dynamo-component: TRTLLMWorker
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-trtllm-agg
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
