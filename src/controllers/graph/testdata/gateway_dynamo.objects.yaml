# LoRAEnabled: Frontend is beside workers that take adapters: it gets DYN_LORA_ENABLED=true
# CommandAdded: Worker has arguments and no command: it runs python3 -m dynamo.vllm, as backendFramework says
# LoRAEnabled: Worker has a modelRef, so adapters may be loaded on it: it gets DYN_LORA_ENABLED=true and --enable-lora (the annotation dynamod.dev/lora: "false" on it turns that off)
# AgentInjected: Worker has the annotation dynamod.dev/gateway: "true": the container dynamod-agent loads adapters into Dynamo's worker, whose system port is 9091, and the engine gets --max-loras 4
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fleet-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: fleet-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: fleet-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: fleet-k8s-service-discovery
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
  name: fleet-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: fleet-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: fleet-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: fleet-k8s-service-discovery, namespace: demo}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: fleet-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: fleet
    nvidia.com/dynamo-namespace: demo-fleet
  annotations: {dynamod.dev/source: e35859aa633f25af, dynamod.dev/worker-suffix: d0d0236a}
spec:
  backendFramework: vllm
  name: Frontend
  type: frontend
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1"
        env: [{name: DYN_LORA_ENABLED, value: "true"}]
    metadata: {annotations: {dynamod.dev/namespace-scope: generations}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fleet-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: fleet
    nvidia.com/dynamo-namespace: demo-fleet
  annotations: {dynamod.dev/namespace-scope: generations}
spec:
  selector: {matchLabels: {nvidia.com/selector: fleet-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: fleet
        nvidia.com/dynamo-namespace: demo-fleet
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: fleet-frontend
      annotations: {dynamod.dev/namespace-scope: generations, dynamod.dev/shutdown-seconds: "60"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1"
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-fleet}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: fleet}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        - {name: DYN_NAMESPACE_PREFIX, value: demo-fleet}
        - {name: DYN_NAMESPACE_PREFIX_STRICT, value: "true"}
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
      serviceAccountName: fleet-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: fleet-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: fleet
    nvidia.com/dynamo-namespace: demo-fleet
  annotations: {dynamod.dev/namespace-scope: generations}
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-fleet
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: fleet-worker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-graph-deployment-name: fleet
    nvidia.com/dynamo-namespace: demo-fleet
  annotations: {dynamod.dev/source: 887b9c2f26d87dba, dynamod.dev/worker-suffix: d0d0236a}
spec:
  backendFramework: vllm
  name: Worker
  type: worker
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1"
        args: [--model, Qwen/Qwen3-0.6B, --max-cpu-loras, "4", --enable-lora, --max-loras, "4"]
        startupProbe: {httpGet: {path: /health, port: 9090}, failureThreshold: 60}
        command: [python3, -m, dynamo.vllm]
        env: [{name: DYN_LORA_ENABLED, value: "true"}]
        volumeMounts: [{name: dynamod-adapters, mountPath: /dynamod/adapters}]
      volumes: [{name: dynamod-adapters, emptyDir: {}}]
    metadata: {annotations: {dynamod.dev/gateway: "true", dynamod.dev/gateway-accounts: fleet-gateway}}
  replicas: 1
  modelRef: {name: Qwen/Qwen3-0.6B}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fleet-worker
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: fb68f5a6
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-graph-deployment-name: fleet
    nvidia.com/dynamo-namespace: demo-fleet
  annotations:
    dynamod.dev/gateway: "true"
    dynamod.dev/gateway-accounts: fleet-gateway
    nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B
spec:
  selector: {matchLabels: {nvidia.com/selector: fleet-worker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-base-model-hash: fb68f5a6
        nvidia.com/dynamo-component: Worker
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: fleet
        nvidia.com/dynamo-namespace: demo-fleet
        nvidia.com/dynamo-worker-hash: d0d0236a
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: fleet-worker
      annotations:
        dynamod.dev/gateway: "true"
        dynamod.dev/gateway-accounts: fleet-gateway
        nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B
        dynamod.dev/source: 887b9c2f26d87dba
        dynamod.dev/shutdown-seconds: "120"
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1"
        args: [--model, Qwen/Qwen3-0.6B, --max-cpu-loras, "4", --enable-lora, --max-loras, "4"]
        startupProbe: {httpGet: {path: /health, port: 9091}, failureThreshold: 60, terminationGracePeriodSeconds: 120}
        command: [python3, -m, dynamo.vllm]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-fleet}
        - {name: DYN_COMPONENT, value: worker}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: fleet}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYN_FORWARDPASS_METRIC_PORT, value: "20380"}
        - {name: DYN_HEALTH_CHECK_ENABLED, value: "true"}
        - {name: DYN_SYSTEM_ENABLED, value: "true"}
        - {name: DYN_SYSTEM_PORT, value: "9091"}
        - {name: DYN_SYSTEM_USE_ENDPOINT_HEALTH_STATUS, value: '["generate"]'}
        - {name: NIXL_TELEMETRY_ENABLE, value: "n"}
        - {name: NIXL_TELEMETRY_EXPORTER, value: prometheus}
        - {name: NIXL_TELEMETRY_PROMETHEUS_PORT, value: "19090"}
        - {name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d0236a}
        - {name: DYN_LORA_ENABLED, value: "true"}
        volumeMounts: [{name: dynamod-adapters, mountPath: /dynamod/adapters}, {name: shared-memory, mountPath: /dev/shm}]
        livenessProbe:
          httpGet: {path: /live, port: 9091, scheme: HTTP}
          periodSeconds: 5
          timeoutSeconds: 4
          failureThreshold: 3
          terminationGracePeriodSeconds: 120
        readinessProbe:
          httpGet: {path: /health, port: 9091, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 4
          failureThreshold: 3
        ports:
        - {containerPort: 9091, name: worker, protocol: TCP}
        - {containerPort: 19090, name: nixl, protocol: TCP}
        terminationMessagePolicy: FallbackToLogsOnError
        lifecycle: {preStop: {httpGet: {path: /v1/drain?serve=120&engine=true, port: 9090, scheme: HTTP}}}
      - name: dynamod-agent
        image: "dynamod:0.1.0"
        args:
        - agent
        - --engine=dynamo
        - --engine-port=9091
        - --base-model=Qwen/Qwen3-0.6B
        - --cache-dir=/dynamod/adapters
        ports: [{containerPort: 9090, name: system, protocol: TCP}]
        livenessProbe:
          httpGet: {path: /metrics, port: system, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 4
          failureThreshold: 3
          terminationGracePeriodSeconds: 120
        readinessProbe:
          httpGet: {path: /health, port: system, scheme: HTTP}
          periodSeconds: 2
          timeoutSeconds: 4
          failureThreshold: 3
        terminationMessagePolicy: FallbackToLogsOnError
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        volumeMounts:
        - {name: dynamod-adapters, mountPath: /dynamod/adapters}
        - {name: dynamod-api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
        - {name: dynamod-peer-token, mountPath: /dynamod/peer-token, readOnly: true}
        env:
        - {name: DYNAMOD_HOST_SLOTS, value: "4"}
        - {name: DYNAMOD_BATCH_SLOTS, value: "4"}
        - {name: DYNAMOD_CACHE_KEEP_FREE, value: "20"}
        - name: DYNAMOD_CACHE_STORAGE_LIMIT
          valueFrom: {resourceFieldRef: {resource: limits.ephemeral-storage, divisor: "1"}}
        - {name: DYNAMOD_AGENT_AUTH, value: "true"}
        - {name: DYNAMOD_OPERATOR_ACCOUNT, value: ops/dynamo-operator}
        - {name: DYNAMOD_GATEWAY_ACCOUNT, value: fleet-gateway}
        - {name: DYNAMOD_RESTRICT_ADDRESSES, value: "true"}
        - {name: DYNAMOD_PEER_TOKEN_FILE, value: /dynamod/peer-token/token}
        lifecycle: {preStop: {httpGet: {path: /v1/drain?serve=120&engine=true, port: 9090, scheme: HTTP}}}
      volumes:
      - {name: dynamod-adapters, emptyDir: {}}
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      - name: dynamod-api-access
        projected:
          sources:
          - {serviceAccountToken: {path: token, expirationSeconds: 14400}}
          - {configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}}
          - {downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}}
      - name: dynamod-peer-token
        projected:
          sources: [{serviceAccountToken: {path: token, expirationSeconds: 14400, audience: dynamod.dev/peer}}]
      terminationGracePeriodSeconds: 1800
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: fleet-k8s-service-discovery
      enableServiceLinks: false
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: fleet-worker
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: fb68f5a6
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: fleet
    nvidia.com/dynamo-namespace: demo-fleet
  annotations:
    dynamod.dev/gateway: "true"
    dynamod.dev/gateway-accounts: fleet-gateway
    nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B
spec:
  selector:
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-fleet
  ports: [{port: 9090, protocol: TCP, targetPort: 9090, name: system}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fleet-gateway
  namespace: demo
  labels: {nvidia.com/dynamo-component: gateway, nvidia.com/dynamo-graph-deployment-name: fleet}
spec:
  selector: {matchLabels: {nvidia.com/selector: fleet-gateway}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 0}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: gateway
        nvidia.com/dynamo-component-type: gateway
        nvidia.com/dynamo-graph-deployment-name: fleet
        nvidia.com/selector: fleet-gateway
      annotations: {dynamod.dev/shutdown-seconds: "75"}
    spec:
      serviceAccountName: fleet-gateway
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1815
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      volumes:
      - name: agent-token
        projected:
          sources: [{serviceAccountToken: {path: token, expirationSeconds: 14400, audience: dynamod.dev/agent/demo}}]
      containers:
      - name: gateway
        image: "dynamod:0.1.0"
        args:
        - gateway
        - --namespace=demo
        - --base-model=Qwen/Qwen3-0.6B
        - "--frontend-url=http://fleet-frontend:8000"
        - --drain-limit=1800s
        - --agent-token-file=/dynamod/agent-token/token
        ports:
        - {containerPort: 8000, name: http, protocol: TCP}
        - {containerPort: 8080, name: metrics, protocol: TCP}
        livenessProbe:
          httpGet: {path: /livez, port: metrics, scheme: HTTP}
          periodSeconds: 20
          timeoutSeconds: 4
          failureThreshold: 3
          terminationGracePeriodSeconds: 75
        readinessProbe:
          httpGet: {path: /readyz, port: metrics, scheme: HTTP}
          periodSeconds: 2
          timeoutSeconds: 4
          failureThreshold: 3
        resources: {requests: {cpu: 500m, memory: 64Mi}, limits: {memory: 1Gi}}
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
        terminationMessagePolicy: FallbackToLogsOnError
        env:
        - {name: DYNAMOD_FRONTEND_ROUTER_MODE, value: round-robin}
        - {name: DYNAMOD_FRONTEND_VERSION, value: "1.6"}
        - {name: DYNAMOD_GRAPH, value: fleet}
        volumeMounts: [{name: agent-token, mountPath: /dynamod/agent-token, readOnly: true}]
---
apiVersion: v1
kind: Service
metadata:
  name: fleet-gateway
  namespace: demo
  labels: {nvidia.com/dynamo-component: gateway, nvidia.com/dynamo-graph-deployment-name: fleet}
spec:
  selector: {nvidia.com/selector: fleet-gateway}
  ports: [{name: http, port: 8000, protocol: TCP, targetPort: http}]
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fleet-gateway
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: fleet-gateway
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: fleet-gateway-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: fleet-gateway
rules:
- {apiGroups: [nvidia.com], resources: [dynamomodels], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: fleet-gateway-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: fleet-gateway
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: fleet-gateway-role}
subjects: [{kind: ServiceAccount, name: fleet-gateway, namespace: demo}]
