# AgentInjected: Vllm has the annotation dynamod.dev/weights: the container dynamod-agent fetches the weights and loads adapters into vllm, and the engine gets --enable-lora --max-lora-rank 16; it runs one adapter per batch, so set --max-loras if it is to serve several
# AgentInjected: Dynamo has the annotation dynamod.dev/weights: the container dynamod-agent fetches the weights for Dynamo's worker, whose system port is 9091
# LoRAEnabled: Mock has a modelRef, so adapters may be loaded on it: it gets DYN_LORA_ENABLED=true (the annotation dynamod.dev/lora: "false" on it turns that off)
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: weights-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: weights-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: weights-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: weights-k8s-service-discovery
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
  name: weights-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: weights-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: weights-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: weights-k8s-service-discovery, namespace: demo}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: weights-vllm
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Vllm
    nvidia.com/dynamo-graph-deployment-name: weights
    nvidia.com/dynamo-namespace: demo-weights
  annotations: {dynamod.dev/source: f10cffa2cb8c9c3b}
spec:
  backendFramework: vllm
  name: Vllm
  type: worker
  podTemplate:
    spec:
      containers:
      - name: main
        image: "vllm/vllm-openai:v0.31.0"
        args:
        - Qwen/Qwen3-8B
        - --revision
        - b968826d
        - --enable-lora
        - --max-lora-rank
        - "16"
        - --served-model-name
        - Qwen/Qwen3-8B
        volumeMounts: [{name: dynamod-adapters, mountPath: /dynamod/adapters}]
        env: [{name: VLLM_ALLOW_RUNTIME_LORA_UPDATING, value: "True"}]
      volumes: [{name: dynamod-adapters, emptyDir: {}}]
    metadata: {annotations: {dynamod.dev/weights: qwen3, dynamod.dev/weights-size: 20Gi}}
  replicas: 1
  modelRef: {name: Qwen/Qwen3-8B}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: weights-vllm
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: a82fd547
    nvidia.com/dynamo-component: Vllm
    nvidia.com/dynamo-graph-deployment-name: weights
    nvidia.com/dynamo-namespace: demo-weights
  annotations: {dynamod.dev/weights: qwen3, dynamod.dev/weights-size: 20Gi, nvidia.com/dynamo-base-model: Qwen/Qwen3-8B}
spec:
  selector: {matchLabels: {nvidia.com/selector: weights-vllm}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 0}}
  template:
    metadata:
      labels:
        dynamod.dev/managed-weights: "true"
        nvidia.com/dynamo-base-model-hash: a82fd547
        nvidia.com/dynamo-component: Vllm
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: weights
        nvidia.com/dynamo-namespace: demo-weights
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: weights-vllm
      annotations:
        dynamod.dev/weights: qwen3
        dynamod.dev/weights-size: 20Gi
        nvidia.com/dynamo-base-model: Qwen/Qwen3-8B
        dynamod.dev/client-port: "8000"
    spec:
      containers:
      - name: main
        image: "vllm/vllm-openai:v0.31.0"
        args:
        - Qwen/Qwen3-8B
        - --revision
        - b968826d
        - --enable-lora
        - --max-lora-rank
        - "16"
        - --served-model-name
        - Qwen/Qwen3-8B
        - --port
        - "9091"
        - --host
        - 127.0.0.1
        volumeMounts:
        - {name: dynamod-adapters, mountPath: /dynamod/adapters}
        - {name: shared-memory, mountPath: /dev/shm}
        - {name: dynamod-weights, mountPath: /dynamod/weights, readOnly: true}
        - {name: dynamod-hub, mountPath: /dynamod/hub, readOnly: true}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-weights}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: weights}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: VLLM_ALLOW_RUNTIME_LORA_UPDATING, value: "True"}
        - {name: HF_HUB_CACHE, value: /dynamod/hub}
        - {name: HF_HUB_OFFLINE, value: "1"}
        livenessProbe:
          failureThreshold: 3
          periodSeconds: 5
          timeoutSeconds: 20
          exec:
            command:
            - python3
            - -ISc
            - "import os, socket, sys\ndef get(port, path):\n  try:\n    s = socket.create_connection((os.getenv('DYN_SYSTEM_HOST') or '127.0.0.1', port), 3)\n    s.sendall(f'GET {path} HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n'.encode())\n    return s.makefile(errors='replace').readline(99)[9:12]\n  except OSError as e:\n    return 'refused' if isinstance(e, ConnectionRefusedError) else ''\nif get(9090, '/engine/live') == '503':\n  sys.exit('the engine has stalled: see the log of its agent')\nif get(9090, '/engine/ready') != '200' and get(9091, '/health') in ('refused', '500', '503'):\n  sys.exit('the engine refuses connections or reports a failure')\n"
        readinessProbe:
          httpGet: {path: /health, port: 8000, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 20
          failureThreshold: 3
        startupProbe:
          httpGet: {path: /health, port: 8000, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 20
          failureThreshold: 720
        terminationMessagePolicy: FallbackToLogsOnError
      volumes:
      - {name: dynamod-adapters, emptyDir: {}}
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      - {name: dynamod-weights, emptyDir: {sizeLimit: 20Gi}}
      - {name: dynamod-hub, emptyDir: {}}
      - name: dynamod-api-access
        projected:
          sources:
          - {serviceAccountToken: {path: token, expirationSeconds: 14400}}
          - {configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}}
          - {downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}}
      - name: dynamod-peer-token
        projected:
          sources: [{serviceAccountToken: {path: token, expirationSeconds: 14400, audience: dynamod.dev/peer}}]
      initContainers:
      - name: dynamod-agent
        image: "dynamod:0.1.0"
        args:
        - agent
        - --engine=vllm
        - --engine-port=9091
        - --base-model=Qwen/Qwen3-8B
        - --max-lora-rank=16
        - --cache-dir=/dynamod/adapters
        ports: [{containerPort: 9090, name: system, protocol: TCP}]
        livenessProbe:
          httpGet: {path: /metrics, port: system, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 4
          failureThreshold: 3
        readinessProbe:
          httpGet: {path: /health, port: system, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 4
          failureThreshold: 3
        terminationMessagePolicy: FallbackToLogsOnError
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        volumeMounts:
        - {name: dynamod-adapters, mountPath: /dynamod/adapters}
        - {name: dynamod-weights, mountPath: /dynamod/weights}
        - {name: dynamod-hub, mountPath: /dynamod/hub}
        - {name: dynamod-api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
        - {name: dynamod-peer-token, mountPath: /dynamod/peer-token, readOnly: true}
        resources: {requests: {ephemeral-storage: 20Gi}}
        env:
        - {name: DYNAMOD_WEIGHTS_SIZE, value: "21474836480"}
        - {name: DYNAMOD_CLIENT_PORT, value: "8000"}
        - {name: DYNAMOD_ENGINE_PORT, value: "9091"}
        - {name: DYNAMOD_CACHE_KEEP_FREE, value: "20"}
        - name: DYNAMOD_CACHE_STORAGE_LIMIT
          valueFrom: {resourceFieldRef: {resource: limits.ephemeral-storage, divisor: "1"}}
        - {name: DYNAMOD_WEIGHTS, value: qwen3}
        - {name: DYNAMOD_WEIGHTS_DIR, value: /dynamod/weights}
        - {name: DYNAMOD_HUB_DIR, value: /dynamod/hub}
        - {name: DYNAMOD_WEIGHTS_MODEL, value: Qwen/Qwen3-8B}
        - {name: DYNAMOD_WEIGHTS_REVISION, value: b968826d}
        - {name: DYNAMOD_AGENT_AUTH, value: "true"}
        - {name: DYNAMOD_OPERATOR_ACCOUNT, value: ops/dynamo-operator}
        - {name: DYNAMOD_GATEWAY_ACCOUNT, value: dynamod-gateway}
        - {name: DYNAMOD_RESTRICT_ADDRESSES, value: "true"}
        - {name: DYNAMOD_PEER_TOKEN_FILE, value: /dynamod/peer-token/token}
        startupProbe:
          httpGet: {path: /weights/ready, port: system, scheme: HTTP}
          periodSeconds: 1
          timeoutSeconds: 4
          failureThreshold: 2147483647
        restartPolicy: Always
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: weights-k8s-service-discovery
      enableServiceLinks: false
  progressDeadlineSeconds: 2147483647
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: weights-vllm
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: a82fd547
    nvidia.com/dynamo-component: Vllm
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: weights
    nvidia.com/dynamo-namespace: demo-weights
  annotations: {dynamod.dev/weights: qwen3, dynamod.dev/weights-size: 20Gi, nvidia.com/dynamo-base-model: Qwen/Qwen3-8B}
spec:
  selector:
    nvidia.com/dynamo-component: Vllm
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-weights
  ports:
  - {port: 9090, protocol: TCP, targetPort: 9090, name: system}
  - {port: 8000, protocol: TCP, targetPort: 8000, name: http}
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: weights-dynamo
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Dynamo
    nvidia.com/dynamo-graph-deployment-name: weights
    nvidia.com/dynamo-namespace: demo-weights
  annotations: {dynamod.dev/source: a0e4781be45aaf3c}
spec:
  backendFramework: vllm
  name: Dynamo
  type: worker
  podTemplate:
    spec:
      volumes:
      - {name: dynamod-weights, hostPath: {path: /var/cache/weights, type: DirectoryOrCreate}}
      - {name: dynamod-adapters, emptyDir: {}}
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-8B]
        volumeMounts: [{name: dynamod-adapters, mountPath: /dynamod/adapters}]
    metadata: {annotations: {dynamod.dev/weights: qwen3, dynamod.dev/weights-size: 20Gi}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: weights-dynamo
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Dynamo
    nvidia.com/dynamo-graph-deployment-name: weights
    nvidia.com/dynamo-namespace: demo-weights
  annotations: {dynamod.dev/weights: qwen3, dynamod.dev/weights-size: 20Gi}
spec:
  selector: {matchLabels: {nvidia.com/selector: weights-dynamo}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 0}}
  template:
    metadata:
      labels:
        dynamod.dev/managed-weights: "true"
        nvidia.com/dynamo-component: Dynamo
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: weights
        nvidia.com/dynamo-namespace: demo-weights
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: weights-dynamo
      annotations: {dynamod.dev/weights: qwen3, dynamod.dev/weights-size: 20Gi, dynamod.dev/shutdown-seconds: "60"}
    spec:
      volumes:
      - {name: dynamod-weights, hostPath: {path: /var/cache/weights, type: DirectoryOrCreate}}
      - {name: dynamod-adapters, emptyDir: {}}
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      - {name: dynamod-hub, emptyDir: {}}
      - name: dynamod-api-access
        projected:
          sources:
          - {serviceAccountToken: {path: token, expirationSeconds: 14400}}
          - {configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}}
          - {downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}}
      - name: dynamod-peer-token
        projected:
          sources: [{serviceAccountToken: {path: token, expirationSeconds: 14400, audience: dynamod.dev/peer}}]
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1"
        command: [python3, -m, dynamo.vllm]
        args: [--model, Qwen/Qwen3-8B]
        volumeMounts:
        - {name: dynamod-adapters, mountPath: /dynamod/adapters}
        - {name: shared-memory, mountPath: /dev/shm}
        - {name: dynamod-weights, mountPath: /dynamod/weights, readOnly: true}
        - {name: dynamod-hub, mountPath: /dynamod/hub, readOnly: true}
        livenessProbe:
          httpGet: {path: /live, port: 9091, scheme: HTTP}
          periodSeconds: 5
          timeoutSeconds: 4
          failureThreshold: 3
          terminationGracePeriodSeconds: 60
        readinessProbe:
          httpGet: {path: /health, port: 9091, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 4
          failureThreshold: 3
        startupProbe:
          httpGet: {path: /live, port: 9091, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 720
          terminationGracePeriodSeconds: 60
        ports:
        - {containerPort: 9091, name: worker, protocol: TCP}
        - {containerPort: 19090, name: nixl, protocol: TCP}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-weights}
        - {name: DYN_COMPONENT, value: worker}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: weights}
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
        - {name: HF_HUB_CACHE, value: /dynamod/hub}
        - {name: HF_HUB_OFFLINE, value: "1"}
        terminationMessagePolicy: FallbackToLogsOnError
        lifecycle: {preStop: {httpGet: {path: /v1/drain?serve=0&engine=true, port: 9090, scheme: HTTP}}}
      securityContext: {supplementalGroups: [65532], fsGroup: 1000}
      initContainers:
      - name: dynamod-share-weights
        image: "dynamod:0.1.0"
        args: [cache, ls]
        terminationMessagePolicy: FallbackToLogsOnError
        env: [{name: DYNAMOD_CACHE_SHARE, value: /dynamod/weights}]
        volumeMounts: [{name: dynamod-weights, mountPath: /dynamod/weights}]
        securityContext:
          runAsUser: 0
          runAsNonRoot: false
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL], add: [CHOWN, DAC_OVERRIDE, FOWNER, FSETID]}
      - name: dynamod-agent
        image: "dynamod:0.1.0"
        args: [agent, --engine=dynamo, --engine-port=9091, --cache-dir=/dynamod/adapters]
        ports: [{containerPort: 9090, name: system, protocol: TCP}]
        livenessProbe:
          httpGet: {path: /metrics, port: system, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 4
          failureThreshold: 3
          terminationGracePeriodSeconds: 60
        readinessProbe:
          httpGet: {path: /health, port: system, scheme: HTTP}
          periodSeconds: 2
          timeoutSeconds: 4
          failureThreshold: 3
        terminationMessagePolicy: FallbackToLogsOnError
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        volumeMounts:
        - {name: dynamod-adapters, mountPath: /dynamod/adapters}
        - {name: dynamod-weights, mountPath: /dynamod/weights}
        - {name: dynamod-hub, mountPath: /dynamod/hub}
        - {name: dynamod-api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
        - {name: dynamod-peer-token, mountPath: /dynamod/peer-token, readOnly: true}
        env:
        - {name: DYNAMOD_CACHE_KEEP_FREE, value: "20"}
        - name: DYNAMOD_CACHE_STORAGE_LIMIT
          valueFrom: {resourceFieldRef: {resource: limits.ephemeral-storage, divisor: "1"}}
        - {name: DYNAMOD_WEIGHTS, value: qwen3}
        - {name: DYNAMOD_WEIGHTS_DIR, value: /dynamod/weights}
        - {name: DYNAMOD_HUB_DIR, value: /dynamod/hub}
        - {name: DYNAMOD_WEIGHTS_MODEL, value: Qwen/Qwen3-8B}
        - {name: DYNAMOD_AGENT_AUTH, value: "true"}
        - {name: DYNAMOD_OPERATOR_ACCOUNT, value: ops/dynamo-operator}
        - {name: DYNAMOD_GATEWAY_ACCOUNT, value: dynamod-gateway}
        - {name: DYNAMOD_RESTRICT_ADDRESSES, value: "true"}
        - {name: DYNAMOD_PEER_TOKEN_FILE, value: /dynamod/peer-token/token}
        startupProbe:
          httpGet: {path: /weights/ready, port: system, scheme: HTTP}
          periodSeconds: 1
          timeoutSeconds: 4
          failureThreshold: 2147483647
          terminationGracePeriodSeconds: 60
        restartPolicy: Always
        lifecycle: {preStop: {httpGet: {path: /v1/drain?serve=0&engine=true, port: 9090, scheme: HTTP}}}
      terminationGracePeriodSeconds: 1800
      restartPolicy: Always
      serviceAccountName: weights-k8s-service-discovery
      enableServiceLinks: false
  progressDeadlineSeconds: 2147483647
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: weights-dynamo
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Dynamo
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: weights
    nvidia.com/dynamo-namespace: demo-weights
  annotations: {dynamod.dev/weights: qwen3, dynamod.dev/weights-size: 20Gi}
spec:
  selector:
    nvidia.com/dynamo-component: Dynamo
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-weights
  ports: [{port: 9090, protocol: TCP, targetPort: 9090, name: system}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: weights-mock
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Mock
    nvidia.com/dynamo-graph-deployment-name: weights
    nvidia.com/dynamo-namespace: demo-weights
  annotations: {dynamod.dev/source: 14f4f68e792e53e5}
spec:
  backendFramework: vllm
  name: Mock
  type: worker
  podTemplate:
    spec:
      containers:
      - name: main
        image: dynamod
        command: [dynamod, agent, --engine, mock]
        env: [{name: DYN_LORA_ENABLED, value: "true"}]
    metadata: {annotations: {dynamod.dev/weights: qwen3, dynamod.dev/weights-size: 20Gi}}
  replicas: 1
  modelRef: {name: Qwen/Qwen3-8B}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: weights-mock
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: a82fd547
    nvidia.com/dynamo-component: Mock
    nvidia.com/dynamo-graph-deployment-name: weights
    nvidia.com/dynamo-namespace: demo-weights
  annotations: {dynamod.dev/weights: qwen3, dynamod.dev/weights-size: 20Gi, nvidia.com/dynamo-base-model: Qwen/Qwen3-8B}
spec:
  selector: {matchLabels: {nvidia.com/selector: weights-mock}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 0}}
  template:
    metadata:
      labels:
        dynamod.dev/managed-weights: "true"
        nvidia.com/dynamo-base-model-hash: a82fd547
        nvidia.com/dynamo-component: Mock
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: weights
        nvidia.com/dynamo-namespace: demo-weights
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: weights-mock
      annotations:
        dynamod.dev/weights: qwen3
        dynamod.dev/weights-size: 20Gi
        nvidia.com/dynamo-base-model: Qwen/Qwen3-8B
    spec:
      containers:
      - name: main
        image: dynamod
        command: [dynamod, agent, --engine, mock]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-weights}
        - {name: DYN_COMPONENT, value: worker}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: weights}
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
        - {name: DYN_LORA_ENABLED, value: "true"}
        - {name: DYNAMOD_WEIGHTS, value: qwen3}
        - {name: DYNAMOD_WEIGHTS_DIR, value: /dynamod/weights}
        - {name: DYNAMOD_HUB_DIR, value: /dynamod/hub}
        - {name: DYNAMOD_WEIGHTS_SIZE, value: "21474836480"}
        - {name: DYNAMOD_AGENT_AUTH, value: "true"}
        - {name: DYNAMOD_OPERATOR_ACCOUNT, value: ops/dynamo-operator}
        - {name: DYNAMOD_GATEWAY_ACCOUNT, value: dynamod-gateway}
        - {name: DYNAMOD_RESTRICT_ADDRESSES, value: "true"}
        - {name: DYNAMOD_PEER_TOKEN_FILE, value: /dynamod/peer-token/token}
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
          httpGet: {path: /weights/ready, port: system, scheme: HTTP}
          periodSeconds: 1
          timeoutSeconds: 4
          failureThreshold: 2147483647
        ports:
        - {containerPort: 9090, name: system, protocol: TCP}
        - {containerPort: 19090, name: nixl, protocol: TCP}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - {name: shared-memory, mountPath: /dev/shm}
        - {name: dynamod-weights, mountPath: /dynamod/weights}
        - {name: dynamod-hub, mountPath: /dynamod/hub}
        - {name: dynamod-api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
        - {name: dynamod-peer-token, mountPath: /dynamod/peer-token, readOnly: true}
        resources: {requests: {ephemeral-storage: 20Gi}}
      volumes:
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      - {name: dynamod-weights, emptyDir: {sizeLimit: 20Gi}}
      - {name: dynamod-hub, emptyDir: {}}
      - name: dynamod-api-access
        projected:
          sources:
          - {serviceAccountToken: {path: token, expirationSeconds: 14400}}
          - {configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}}
          - {downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}}
      - name: dynamod-peer-token
        projected:
          sources: [{serviceAccountToken: {path: token, expirationSeconds: 14400, audience: dynamod.dev/peer}}]
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: weights-k8s-service-discovery
  progressDeadlineSeconds: 2147483647
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: weights-mock
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: a82fd547
    nvidia.com/dynamo-component: Mock
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: weights
    nvidia.com/dynamo-namespace: demo-weights
  annotations: {dynamod.dev/weights: qwen3, dynamod.dev/weights-size: 20Gi, nvidia.com/dynamo-base-model: Qwen/Qwen3-8B}
spec:
  selector:
    nvidia.com/dynamo-component: Mock
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-weights
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
