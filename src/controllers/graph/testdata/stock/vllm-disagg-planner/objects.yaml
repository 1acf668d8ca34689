---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vllm-disagg-planner-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: vllm-disagg-planner-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vllm-disagg-planner-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: vllm-disagg-planner-k8s-service-discovery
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
  name: vllm-disagg-planner-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: vllm-disagg-planner-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: vllm-disagg-planner-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: vllm-disagg-planner-k8s-service-discovery, namespace: demo}]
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
  name: vllm-disagg-planner-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
  annotations: {dynamod.dev/source: e4332431e58e1aa5, dynamod.dev/worker-suffix: d0d06a6e}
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
  name: vllm-disagg-planner-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector: {matchLabels: {nvidia.com/selector: vllm-disagg-planner-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
        nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: vllm-disagg-planner-frontend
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
        - {name: DYN_NAMESPACE, value: demo-vllm-disagg-planner}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: vllm-disagg-planner}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        - {name: DYN_NAMESPACE_PREFIX, value: demo-vllm-disagg-planner-d0d0}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 1800
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: vllm-disagg-planner-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: vllm-disagg-planner-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
  annotations: {dynamod.dev/namespace-scope: minted}
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: vllm-disagg-planner-planner
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
  annotations: {dynamod.dev/source: 123fd106a971f384}
spec:
  backendFramework: vllm
  name: Planner
  type: planner
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/dynamo-planner:1.3.1"
        command: [python3, -m, dynamo.planner]
        args: [--config, '{"environment": "kubernetes", "backend": "vllm", "enable_load_scaling": true}']
        volumeMounts: [{name: planner-profile-data, mountPath: /workspace/profiling_results, readOnly: true}]
      volumes: [{name: planner-profile-data, configMap: {name: planner-profile-data}}]
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: vllm-disagg-planner-planner
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
spec:
  selector: {matchLabels: {nvidia.com/selector: vllm-disagg-planner-planner}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Planner
        nvidia.com/dynamo-component-type: planner
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
        nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: vllm-disagg-planner-planner
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/dynamo-planner:1.3.1"
        command: [python3, -m, dynamo.planner]
        args: [--config, '{"environment": "kubernetes", "backend": "vllm", "enable_load_scaling": true}']
        volumeMounts:
        - {name: planner-profile-data, mountPath: /workspace/profiling_results, readOnly: true}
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
        - {containerPort: 9085, name: metrics, protocol: TCP}
        - {containerPort: 9090, name: system, protocol: TCP}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-vllm-disagg-planner}
        - {name: DYN_COMPONENT, value: planner}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: vllm-disagg-planner}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYN_SYSTEM_PORT, value: "9090"}
        - {name: PLANNER_PROMETHEUS_PORT, value: "9085"}
        terminationMessagePolicy: FallbackToLogsOnError
      volumes:
      - {name: planner-profile-data, configMap: {name: planner-profile-data}}
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: planner-serviceaccount
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: vllm-disagg-planner-planner
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
spec:
  selector:
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-component-type: planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: vllm-disagg-planner-vllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
  annotations: {dynamod.dev/source: ad2d50423dc9dad7, dynamod.dev/worker-suffix: d0d06a6e}
spec:
  backendFramework: vllm
  name: VllmDecodeWorker
  type: decode
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3]
        args: [-m, dynamo.vllm, --model, Qwen/Qwen3-0.6B]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        resources: {limits: {nvidia.com/gpu: "1"}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: vllm-disagg-planner-vllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
    nvidia.com/dynamo-sub-component-type: decode
spec:
  selector: {matchLabels: {nvidia.com/selector: vllm-disagg-planner-vllmdecodeworker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: VllmDecodeWorker
        nvidia.com/dynamo-component-type: decode
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
        nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
        nvidia.com/dynamo-sub-component-type: decode
        nvidia.com/dynamo-worker-hash: d0d06a6e
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: vllm-disagg-planner-vllmdecodeworker
      annotations: {dynamod.dev/source: ad2d50423dc9dad7, dynamod.dev/shutdown-seconds: "5"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3]
        args: [-m, dynamo.vllm, --model, Qwen/Qwen3-0.6B]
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
        - {name: DYN_NAMESPACE, value: demo-vllm-disagg-planner}
        - {name: DYN_COMPONENT, value: decode}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: vllm-disagg-planner}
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
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d06a6e}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "45"}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: vllm-disagg-planner-k8s-service-discovery
      enableServiceLinks: false
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: vllm-disagg-planner-vllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
    nvidia.com/dynamo-sub-component-type: decode
spec:
  selector:
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-component-type: decode
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: vllm-disagg-planner-vllmprefillworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: VllmPrefillWorker
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
  annotations: {dynamod.dev/source: fbcdc98fcec192c2, dynamod.dev/worker-suffix: d0d06a6e}
spec:
  backendFramework: vllm
  name: VllmPrefillWorker
  type: prefill
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3]
        args: [-m, dynamo.vllm, --model, Qwen/Qwen3-0.6B, --disaggregation-mode, prefill]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        resources: {limits: {nvidia.com/gpu: "1"}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: vllm-disagg-planner-vllmprefillworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: VllmPrefillWorker
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
    nvidia.com/dynamo-sub-component-type: prefill
spec:
  selector: {matchLabels: {nvidia.com/selector: vllm-disagg-planner-vllmprefillworker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: VllmPrefillWorker
        nvidia.com/dynamo-component-type: prefill
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
        nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
        nvidia.com/dynamo-sub-component-type: prefill
        nvidia.com/dynamo-worker-hash: d0d06a6e
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: vllm-disagg-planner-vllmprefillworker
      annotations: {dynamod.dev/source: fbcdc98fcec192c2, dynamod.dev/shutdown-seconds: "5"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3]
        args: [-m, dynamo.vllm, --model, Qwen/Qwen3-0.6B, --disaggregation-mode, prefill]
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
        - {name: DYN_NAMESPACE, value: demo-vllm-disagg-planner}
        - {name: DYN_COMPONENT, value: prefill}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: vllm-disagg-planner}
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
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d06a6e}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "45"}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: vllm-disagg-planner-k8s-service-discovery
      enableServiceLinks: false
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: vllm-disagg-planner-vllmprefillworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: VllmPrefillWorker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: vllm-disagg-planner
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
    nvidia.com/dynamo-sub-component-type: prefill
spec:
  selector:
    nvidia.com/dynamo-component: VllmPrefillWorker
    nvidia.com/dynamo-component-type: prefill
    nvidia.com/dynamo-namespace: demo-vllm-disagg-planner
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
