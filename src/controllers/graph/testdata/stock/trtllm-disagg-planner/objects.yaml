---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: trtllm-disagg-planner-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: trtllm-disagg-planner-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: trtllm-disagg-planner-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: trtllm-disagg-planner-k8s-service-discovery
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
  name: trtllm-disagg-planner-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: trtllm-disagg-planner-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: trtllm-disagg-planner-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: trtllm-disagg-planner-k8s-service-discovery, namespace: demo}]
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: planner-serviceaccount
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: planner-serviceaccount
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: planner-serviceaccount-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: planner-serviceaccount
rules:
- {apiGroups: [""], resources: [endpoints], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
- apiGroups: [nvidia.com]
  resources: [dynamoworkermetadatas]
  verbs: [create, get, list, watch, update, patch, delete]
- {apiGroups: [nvidia.com], resources: [dynamographdeployments], verbs: [get, list, watch, update, patch]}
- {apiGroups: [nvidia.com], resources: [dynamocomponentdeployments], verbs: [get, list, watch]}
- apiGroups: [nvidia.com]
  resources: [dynamographdeploymentscalingadapters]
  verbs: [get, list, watch, update, patch]
- apiGroups: [nvidia.com]
  resources: [dynamographdeploymentscalingadapters/scale]
  verbs: [get, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: planner-serviceaccount-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: planner-serviceaccount
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: planner-serviceaccount-role}
subjects: [{kind: ServiceAccount, name: planner-serviceaccount, namespace: demo}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: trtllm-disagg-planner-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
  annotations: {dynamod.dev/source: 8f608fb9d1745044, dynamod.dev/worker-suffix: d0d07c91}
spec:
  backendFramework: trtllm
  name: Frontend
  type: frontend
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/tensorrtllm-runtime:1.3.1"
        command: [python3]
        args: [-m, dynamo.frontend, --http-port, "8000", --router-mode, kv, --no-kv-events]
    metadata: {annotations: {dynamod.dev/namespace-scope: minted}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: trtllm-disagg-planner-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector: {matchLabels: {nvidia.com/selector: trtllm-disagg-planner-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
        nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: trtllm-disagg-planner-frontend
      annotations: {dynamod.dev/namespace-scope: minted, dynamod.dev/shutdown-seconds: "60"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/tensorrtllm-runtime:1.3.1"
        command: [python3]
        args: [-m, dynamo.frontend, --http-port, "8000", --router-mode, kv, --no-kv-events]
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
        - {name: DYN_NAMESPACE, value: demo-trtllm-disagg-planner}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: trtllm-disagg-planner}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        - {name: DYN_NAMESPACE_PREFIX, value: demo-trtllm-disagg-planner-d0d0}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 1800
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: trtllm-disagg-planner-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: trtllm-disagg-planner-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: trtllm-disagg-planner-planner
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
  annotations: {dynamod.dev/source: a284fc26ad6a89b2}
spec:
  backendFramework: trtllm
  name: Planner
  type: planner
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/dynamo-planner:1.3.1"
        command: [python3]
        args: [-m, dynamo.planner, --config, '{"environment": "kubernetes", "backend": "trtllm"}']
        ports: [{name: metrics, containerPort: 9085}]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        volumeMounts: [{name: dynamo-pvc, mountPath: /data}]
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: trtllm-disagg-planner-planner
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
spec:
  selector: {matchLabels: {nvidia.com/selector: trtllm-disagg-planner-planner}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Planner
        nvidia.com/dynamo-component-type: planner
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
        nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: trtllm-disagg-planner-planner
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/dynamo-planner:1.3.1"
        command: [python3]
        args: [-m, dynamo.planner, --config, '{"environment": "kubernetes", "backend": "trtllm"}']
        ports: [{containerPort: 9090, name: system, protocol: TCP}, {name: metrics, containerPort: 9085}]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        volumeMounts: [{name: dynamo-pvc, mountPath: /data}, {name: shared-memory, mountPath: /dev/shm}]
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
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-trtllm-disagg-planner}
        - {name: DYN_COMPONENT, value: planner}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: trtllm-disagg-planner}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYN_SYSTEM_PORT, value: "9090"}
        - {name: PLANNER_PROMETHEUS_PORT, value: "9085"}
        terminationMessagePolicy: FallbackToLogsOnError
      volumes:
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      - {name: dynamo-pvc, persistentVolumeClaim: {claimName: dynamo-pvc}}
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: planner-serviceaccount
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: trtllm-disagg-planner-planner
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
spec:
  selector:
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-component-type: planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: trtllm-disagg-planner-trtllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: TRTLLMDecodeWorker
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
  annotations: {dynamod.dev/source: a0500c3465f80aa1, dynamod.dev/worker-suffix: d0d07c91}
spec:
  backendFramework: trtllm
  name: TRTLLMDecodeWorker
  type: decode
  podTemplate:
    spec:
      terminationGracePeriodSeconds: 600
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/tensorrtllm-runtime:1.3.1"
        command: [python3]
        args: [-m, dynamo.trtllm, --model-path, Qwen/Qwen3-0.6B, --disaggregation-mode, decode]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        livenessProbe: {httpGet: {path: /live, port: 9090}, periodSeconds: 5, timeoutSeconds: 30, failureThreshold: 1}
        readinessProbe: {httpGet: {path: /health, port: 9090}, periodSeconds: 10, timeoutSeconds: 30, failureThreshold: 60}
        resources: {limits: {nvidia.com/gpu: "1"}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: trtllm-disagg-planner-trtllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: TRTLLMDecodeWorker
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
    nvidia.com/dynamo-sub-component-type: decode
spec:
  selector: {matchLabels: {nvidia.com/selector: trtllm-disagg-planner-trtllmdecodeworker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: TRTLLMDecodeWorker
        nvidia.com/dynamo-component-type: decode
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
        nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
        nvidia.com/dynamo-sub-component-type: decode
        nvidia.com/dynamo-worker-hash: d0d07c91
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: trtllm-disagg-planner-trtllmdecodeworker
      annotations: {dynamod.dev/source: a0500c3465f80aa1, dynamod.dev/shutdown-seconds: "5"}
    spec:
      terminationGracePeriodSeconds: 600
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/tensorrtllm-runtime:1.3.1"
        command: [python3]
        args: [-m, dynamo.trtllm, --model-path, Qwen/Qwen3-0.6B, --disaggregation-mode, decode]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        livenessProbe: {httpGet: {path: /live, port: 9090}, periodSeconds: 5, timeoutSeconds: 30, failureThreshold: 1}
        readinessProbe: {httpGet: {path: /health, port: 9090}, periodSeconds: 10, timeoutSeconds: 30, failureThreshold: 60}
        resources: {limits: {nvidia.com/gpu: "1"}}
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
        - {name: DYN_NAMESPACE, value: demo-trtllm-disagg-planner}
        - {name: DYN_COMPONENT, value: decode}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: trtllm-disagg-planner}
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
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d07c91}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "585"}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: trtllm-disagg-planner-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: trtllm-disagg-planner-trtllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: TRTLLMDecodeWorker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
    nvidia.com/dynamo-sub-component-type: decode
spec:
  selector:
    nvidia.com/dynamo-component: TRTLLMDecodeWorker
    nvidia.com/dynamo-component-type: decode
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: trtllm-disagg-planner-trtllmprefillworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: TRTLLMPrefillWorker
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
  annotations: {dynamod.dev/source: 442d88711bd6b8ff, dynamod.dev/worker-suffix: d0d07c91}
spec:
  backendFramework: trtllm
  name: TRTLLMPrefillWorker
  type: prefill
  podTemplate:
    spec:
      terminationGracePeriodSeconds: 600
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/tensorrtllm-runtime:1.3.1"
        command: [python3]
        args: [-m, dynamo.trtllm, --model-path, Qwen/Qwen3-0.6B, --disaggregation-mode, prefill]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        resources: {limits: {nvidia.com/gpu: "1"}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: trtllm-disagg-planner-trtllmprefillworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: TRTLLMPrefillWorker
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
    nvidia.com/dynamo-sub-component-type: prefill
spec:
  selector: {matchLabels: {nvidia.com/selector: trtllm-disagg-planner-trtllmprefillworker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: TRTLLMPrefillWorker
        nvidia.com/dynamo-component-type: prefill
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
        nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
        nvidia.com/dynamo-sub-component-type: prefill
        nvidia.com/dynamo-worker-hash: d0d07c91
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: trtllm-disagg-planner-trtllmprefillworker
      annotations: {dynamod.dev/source: 442d88711bd6b8ff, dynamod.dev/shutdown-seconds: "5"}
    spec:
      terminationGracePeriodSeconds: 600
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/tensorrtllm-runtime:1.3.1"
        command: [python3]
        args: [-m, dynamo.trtllm, --model-path, Qwen/Qwen3-0.6B, --disaggregation-mode, prefill]
        envFrom: [{secretRef: {name: hf-token-secret}}]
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
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-trtllm-disagg-planner}
        - {name: DYN_COMPONENT, value: prefill}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: trtllm-disagg-planner}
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
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d07c91}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "585"}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: trtllm-disagg-planner-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: trtllm-disagg-planner-trtllmprefillworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: TRTLLMPrefillWorker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: trtllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
    nvidia.com/dynamo-sub-component-type: prefill
spec:
  selector:
    nvidia.com/dynamo-component: TRTLLMPrefillWorker
    nvidia.com/dynamo-component-type: prefill
    nvidia.com/dynamo-namespace: demo-trtllm-disagg-planner
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
