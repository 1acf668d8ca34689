# AgentInjected: Worker has the annotation dynamod.dev/gateway: "true": the container dynamod-agent loads adapters into vllm, and the engine gets --host 127.0.0.1 --enable-prompt-tokens-details --enable-lora --max-lora-rank 16 --max-loras 8 --max-cpu-loras 32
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
  name: fleet-worker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-graph-deployment-name: fleet
    nvidia.com/dynamo-namespace: demo-fleet
  annotations: {dynamod.dev/source: 1b92aa83b5a9cf90}
spec:
  name: Worker
  type: worker
  podTemplate:
    spec:
      imagePullSecrets: [{name: registry}]
      containers:
      - name: main
        image: "vllm/vllm-openai:v0.31.0"
        args:
        - Qwen/Qwen3-0.6B
        - --host
        - 127.0.0.1
        - --enable-prompt-tokens-details
        - --enable-lora
        - --max-lora-rank
        - "16"
        - --max-loras
        - "8"
        - --max-cpu-loras
        - "32"
        resources: {requests: {cpu: "4"}}
        volumeMounts: [{name: dynamod-adapters, mountPath: /dynamod/adapters}]
        env: [{name: VLLM_ALLOW_RUNTIME_LORA_UPDATING, value: "True"}]
      volumes: [{name: dynamod-adapters, emptyDir: {}}]
    metadata:
      annotations: {dynamod.dev/agent: inject, dynamod.dev/gateway: "true", dynamod.dev/gateway-accounts: fleet-gateway}
  replicas: 2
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
    dynamod.dev/agent: inject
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
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: fleet-worker
      annotations:
        dynamod.dev/agent: inject
        dynamod.dev/gateway: "true"
        dynamod.dev/gateway-accounts: fleet-gateway
        nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B
        dynamod.dev/shutdown-seconds: "120"
    spec:
      imagePullSecrets: [{name: registry}]
      containers:
      - name: main
        image: "vllm/vllm-openai:v0.31.0"
        args:
        - Qwen/Qwen3-0.6B
        - --host
        - 127.0.0.1
        - --enable-prompt-tokens-details
        - --enable-lora
        - --max-lora-rank
        - "16"
        - --max-loras
        - "8"
        - --max-cpu-loras
        - "32"
        resources: {requests: {cpu: "4"}}
        volumeMounts: [{name: dynamod-adapters, mountPath: /dynamod/adapters}, {name: shared-memory, mountPath: /dev/shm}]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-fleet}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: fleet}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: VLLM_ALLOW_RUNTIME_LORA_UPDATING, value: "True"}
        livenessProbe:
          failureThreshold: 3
          periodSeconds: 5
          timeoutSeconds: 20
          exec:
            command:
            - python3
            - -ISc
            - "import os, socket, sys\ndef get(port, path):\n  try:\n    s = socket.create_connection((os.getenv('DYN_SYSTEM_HOST') or '127.0.0.1', port), 3)\n    s.sendall(f'GET {path} HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n'.encode())\n    return s.makefile(errors='replace').readline(99)[9:12]\n  except OSError as e:\n    return 'refused' if isinstance(e, ConnectionRefusedError) else ''\nif get(9090, '/engine/live') == '503':\n  sys.exit('the engine has stalled: see the log of its agent')\nif get(9090, '/engine/ready') != '200' and get(8000, '/health') in ('refused', '500', '503'):\n  sys.exit('the engine refuses connections or reports a failure')\n"
          terminationGracePeriodSeconds: 120
        readinessProbe:
          failureThreshold: 3
          periodSeconds: 10
          timeoutSeconds: 20
          exec:
            command:
            - python3
            - -ISc
            - "import os, socket, sys\ndef get(port, path):\n  try:\n    s = socket.create_connection((os.getenv('DYN_SYSTEM_HOST') or '127.0.0.1', port), 3)\n    s.sendall(f'GET {path} HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n'.encode())\n    return s.makefile(errors='replace').readline(99)[9:12]\n  except OSError as e:\n    return 'refused' if isinstance(e, ConnectionRefusedError) else ''\nif get(9090, '/engine/ready') == '503':\n  sys.exit('the engine is not ready: see the log of its agent')\nif get(9090, '/engine/ready') != '200' and get(8000, '/health') in ('refused', '500', '503'):\n  sys.exit('the engine refuses connections or reports a failure')\n"
        startupProbe:
          failureThreshold: 720
          periodSeconds: 10
          timeoutSeconds: 20
          exec:
            command:
            - python3
            - -ISc
            - "import os, socket, sys\ndef get(port, path):\n  try:\n    s = socket.create_connection((os.getenv('DYN_SYSTEM_HOST') or '127.0.0.1', port), 3)\n    s.sendall(f'GET {path} HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n'.encode())\n    return s.makefile(errors='replace').readline(99)[9:12]\n  except OSError as e:\n    return 'refused' if isinstance(e, ConnectionRefusedError) else ''\nhealth = get(8000, '/health')\nif health != '200' and (health == 'refused' or get(9090, '/engine/ready') != '200') and get(9090, '/engine/health') != '200':\n  sys.exit('the engine has not started yet')\n"
          terminationGracePeriodSeconds: 120
        terminationMessagePolicy: FallbackToLogsOnError
        lifecycle: {preStop: {httpGet: {path: /v1/drain?serve=120, port: 9090, scheme: HTTP}}}
      - name: dynamod-agent
        image: "dynamod:0.1.0"
        args:
        - agent
        - --engine=vllm
        - --base-model=Qwen/Qwen3-0.6B
        - --max-lora-rank=16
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
          periodSeconds: 10
          timeoutSeconds: 4
          failureThreshold: 3
        terminationMessagePolicy: FallbackToLogsOnError
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        resources: {requests: {cpu: 500m}}
        volumeMounts:
        - {name: dynamod-adapters, mountPath: /dynamod/adapters}
        - {name: dynamod-api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
        - {name: dynamod-peer-token, mountPath: /dynamod/peer-token, readOnly: true}
        env:
        - {name: DYNAMOD_HOST_SLOTS, value: "32"}
        - {name: DYNAMOD_BATCH_SLOTS, value: "8"}
        - {name: DYNAMOD_VERSIONED_NAMES, value: "true"}
        - {name: DYNAMOD_CACHE_KEEP_FREE, value: "20"}
        - name: DYNAMOD_CACHE_STORAGE_LIMIT
          valueFrom: {resourceFieldRef: {resource: limits.ephemeral-storage, divisor: "1"}}
        - {name: DYNAMOD_AGENT_AUTH, value: "true"}
        - {name: DYNAMOD_OPERATOR_ACCOUNT, value: ops/dynamo-operator}
        - {name: DYNAMOD_GATEWAY_ACCOUNT, value: fleet-gateway}
        - {name: DYNAMOD_RESTRICT_ADDRESSES, value: "true"}
        - {name: DYNAMOD_PEER_TOKEN_FILE, value: /dynamod/peer-token/token}
        lifecycle: {preStop: {httpGet: {path: /v1/drain?serve=120, port: 9090, scheme: HTTP}}}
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
  replicas: 2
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
    dynamod.dev/agent: inject
    dynamod.dev/gateway: "true"
    dynamod.dev/gateway-accounts: fleet-gateway
    nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B
spec:
  selector:
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-fleet
  ports:
  - {port: 9090, protocol: TCP, targetPort: 9090, name: system}
  - {port: 8000, protocol: TCP, targetPort: 9090, name: http}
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
      - name: tls
        secret: {secretName: fleet-tls, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]}
      - {name: api-keys, secret: {secretName: fleet-keys, items: [{key: keys, path: keys}]}}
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
        - --tls-cert-file=/dynamod/tls/tls.crt
        - --tls-key-file=/dynamod/tls/tls.key
        - --api-keys-file=/dynamod/api-keys/keys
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
        resources: {limits: {cpu: "2"}}
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - {name: tls, mountPath: /dynamod/tls, readOnly: true}
        - {name: api-keys, mountPath: /dynamod/api-keys, readOnly: true}
        - {name: agent-token, mountPath: /dynamod/agent-token, readOnly: true}
      imagePullSecrets: [{name: registry}]
  replicas: 2
---
apiVersion: v1
kind: Service
metadata:
  name: fleet-gateway
  namespace: demo
  labels: {nvidia.com/dynamo-component: gateway, nvidia.com/dynamo-graph-deployment-name: fleet}
spec:
  selector: {nvidia.com/selector: fleet-gateway}
  ports: [{name: https, port: 8000, protocol: TCP, targetPort: http}]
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
