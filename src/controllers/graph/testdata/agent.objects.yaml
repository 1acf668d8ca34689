# AgentInjected: Vllm has the annotation dynamod.dev/agent: inject: the container dynamod-agent loads adapters into vllm, and the engine gets --enable-lora --max-lora-rank 16; it runs one adapter per batch, so set --max-loras if it is to serve several
# AgentInjected: Sglang has the annotation dynamod.dev/agent: inject: the container dynamod-agent loads adapters into sglang, and the engine gets --host 0.0.0.0 --enable-lora --lora-target-modules all
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: agent-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: agent-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: agent-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: agent-k8s-service-discovery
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
  name: agent-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: agent-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: agent-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: agent-k8s-service-discovery, namespace: demo}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: agent-vllm
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Vllm
    nvidia.com/dynamo-graph-deployment-name: agent
    nvidia.com/dynamo-namespace: demo-agent
  annotations: {dynamod.dev/source: e22facfedbf9980b}
spec:
  name: Vllm
  type: worker
  podTemplate:
    spec:
      containers:
      - name: main
        image: "vllm/vllm-openai:v0.31.0"
        args: [--model, Qwen/Qwen3-0.6B, --port, "8001", --enable-lora, --max-lora-rank, "16"]
        resources: {limits: {nvidia.com/gpu: "1"}}
        volumeMounts: [{name: dynamod-adapters, mountPath: /dynamod/adapters}]
        env: [{name: VLLM_ALLOW_RUNTIME_LORA_UPDATING, value: "True"}]
      volumes: [{name: dynamod-adapters, emptyDir: {}}]
    metadata: {annotations: {dynamod.dev/agent: inject}}
  replicas: 1
  modelRef: {name: Qwen/Qwen3-0.6B}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: agent-vllm
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: fb68f5a6
    nvidia.com/dynamo-component: Vllm
    nvidia.com/dynamo-graph-deployment-name: agent
    nvidia.com/dynamo-namespace: demo-agent
  annotations: {dynamod.dev/agent: inject, nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B}
spec:
  selector: {matchLabels: {nvidia.com/selector: agent-vllm}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-base-model-hash: fb68f5a6
        nvidia.com/dynamo-component: Vllm
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: agent
        nvidia.com/dynamo-namespace: demo-agent
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: agent-vllm
      annotations:
        dynamod.dev/agent: inject
        nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B
        dynamod.dev/client-port: "8001"
    spec:
      containers:
      - name: main
        image: "vllm/vllm-openai:v0.31.0"
        args: [--model, Qwen/Qwen3-0.6B, --port, "9091", --enable-lora, --max-lora-rank, "16", --host, 127.0.0.1]
        resources: {limits: {nvidia.com/gpu: "1"}}
        volumeMounts: [{name: dynamod-adapters, mountPath: /dynamod/adapters}, {name: shared-memory, mountPath: /dev/shm}]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-agent}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: agent}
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
            - "import os, socket, sys\ndef get(port, path):\n  try:\n    s = socket.create_connection((os.getenv('DYN_SYSTEM_HOST') or '127.0.0.1', port), 3)\n    s.sendall(f'GET {path} HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n'.encode())\n    return s.makefile(errors='replace').readline(99)[9:12]\n  except OSError as e:\n    return 'refused' if isinstance(e, ConnectionRefusedError) else ''\nif get(9090, '/engine/live') == '503':\n  sys.exit('the engine has stalled: see the log of its agent')\nif get(9090, '/engine/ready') != '200' and get(9091, '/health') in ('refused', '500', '503'):\n  sys.exit('the engine refuses connections or reports a failure')\n"
        readinessProbe:
          httpGet: {path: /health, port: 8001, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 20
          failureThreshold: 3
        startupProbe:
          httpGet: {path: /health, port: 8001, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 20
          failureThreshold: 720
        terminationMessagePolicy: FallbackToLogsOnError
      - name: dynamod-agent
        image: "dynamod:0.1.0"
        args:
        - agent
        - --engine=vllm
        - --engine-port=9091
        - --base-model=Qwen/Qwen3-0.6B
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
        - {name: dynamod-api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
        - {name: dynamod-peer-token, mountPath: /dynamod/peer-token, readOnly: true}
        env:
        - {name: DYNAMOD_CLIENT_PORT, value: "8001"}
        - {name: DYNAMOD_ENGINE_PORT, value: "9091"}
        - {name: DYNAMOD_CACHE_KEEP_FREE, value: "20"}
        - name: DYNAMOD_CACHE_STORAGE_LIMIT
          valueFrom: {resourceFieldRef: {resource: limits.ephemeral-storage, divisor: "1"}}
        - {name: DYNAMOD_AGENT_AUTH, value: "true"}
        - {name: DYNAMOD_OPERATOR_ACCOUNT, value: ops/dynamo-operator}
        - {name: DYNAMOD_GATEWAY_ACCOUNT, value: dynamod-gateway}
        - {name: DYNAMOD_RESTRICT_ADDRESSES, value: "true"}
        - {name: DYNAMOD_PEER_TOKEN_FILE, value: /dynamod/peer-token/token}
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
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: agent-k8s-service-discovery
      enableServiceLinks: false
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: agent-vllm
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: fb68f5a6
    nvidia.com/dynamo-component: Vllm
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: agent
    nvidia.com/dynamo-namespace: demo-agent
  annotations: {dynamod.dev/agent: inject, nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B}
spec:
  selector:
    nvidia.com/dynamo-component: Vllm
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-agent
  ports:
  - {port: 9090, protocol: TCP, targetPort: 9090, name: system}
  - {port: 8000, protocol: TCP, targetPort: 8001, name: http}
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: agent-sglang
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Sglang
    nvidia.com/dynamo-graph-deployment-name: agent
    nvidia.com/dynamo-namespace: demo-agent
  annotations: {dynamod.dev/source: 3d50afb50f938e5f}
spec:
  name: Sglang
  type: worker
  podTemplate:
    spec:
      volumes:
      - {name: dynamod-adapters, hostPath: {path: /var/cache/dynamod, type: DirectoryOrCreate}}
      - {name: dynamod-keys, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
      containers:
      - name: main
        image: "lmsysorg/sglang:v0.5.6"
        command:
        - /bin/sh
        - -c
        - 'set -e; : "${SGLANG_ADMIN_API_KEY:=`od -An -N32 -v -tx1 /dev/urandom | tr -d '' \n''`}"; export SGLANG_ADMIN_API_KEY; (umask 022; printenv SGLANG_ADMIN_API_KEY >/dynamod/keys/admin-api-key); exec "$@"'
        - sh
        - python3
        - -m
        - sglang.launch_server
        args:
        - --model-path
        - Qwen/Qwen3-0.6B
        - --max-lora-rank
        - "64"
        - --host
        - 0.0.0.0
        - --enable-lora
        - --lora-target-modules
        - all
        volumeMounts:
        - {name: dynamod-adapters, mountPath: /dynamod/adapters}
        - {name: dynamod-keys, mountPath: /dynamod/keys}
        env: [{name: SGLANG_DISABLE_DSA_INDEXER_FUSION, value: "1"}]
      - name: dynamod-agent
        image: "example.test/dynamod:0.1.0"
        envFrom: [{secretRef: {name: s3-credentials}}]
    metadata: {annotations: {dynamod.dev/agent: inject}}
  replicas: 1
  modelRef: {name: Qwen/Qwen3-0.6B}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: agent-sglang
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: fb68f5a6
    nvidia.com/dynamo-component: Sglang
    nvidia.com/dynamo-graph-deployment-name: agent
    nvidia.com/dynamo-namespace: demo-agent
  annotations: {dynamod.dev/agent: inject, nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B}
spec:
  selector: {matchLabels: {nvidia.com/selector: agent-sglang}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-base-model-hash: fb68f5a6
        nvidia.com/dynamo-component: Sglang
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: agent
        nvidia.com/dynamo-namespace: demo-agent
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: agent-sglang
      annotations:
        dynamod.dev/agent: inject
        nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B
        dynamod.dev/client-port: "30000"
    spec:
      volumes:
      - {name: dynamod-adapters, hostPath: {path: /var/cache/dynamod, type: DirectoryOrCreate}}
      - {name: dynamod-keys, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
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
      containers:
      - name: main
        image: "lmsysorg/sglang:v0.5.6"
        command:
        - /bin/sh
        - -c
        - 'set -e; : "${SGLANG_ADMIN_API_KEY:=`od -An -N32 -v -tx1 /dev/urandom | tr -d '' \n''`}"; export SGLANG_ADMIN_API_KEY; (umask 022; printenv SGLANG_ADMIN_API_KEY >/dynamod/keys/admin-api-key); exec "$@"'
        - sh
        - python3
        - -m
        - sglang.launch_server
        args:
        - --model-path
        - Qwen/Qwen3-0.6B
        - --max-lora-rank
        - "64"
        - --host
        - 127.0.0.1
        - --enable-lora
        - --lora-target-modules
        - all
        - --port
        - "9091"
        volumeMounts:
        - {name: dynamod-adapters, mountPath: /dynamod/adapters}
        - {name: dynamod-keys, mountPath: /dynamod/keys}
        - {name: shared-memory, mountPath: /dev/shm}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-agent}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: agent}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: SGLANG_DISABLE_DSA_INDEXER_FUSION, value: "1"}
        livenessProbe:
          failureThreshold: 3
          periodSeconds: 5
          timeoutSeconds: 20
          exec:
            command:
            - /bin/sh
            - -c
            - command -v python3 >/dev/null || exit 0; exec python3 -ISc "$0"
            - "import os, socket, sys\ndef get(port, path):\n  try:\n    s = socket.create_connection((os.getenv('DYN_SYSTEM_HOST') or '127.0.0.1', port), 3)\n    s.sendall(f'GET {path} HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n'.encode())\n    return s.makefile(errors='replace').readline(99)[9:12]\n  except OSError as e:\n    return 'refused' if isinstance(e, ConnectionRefusedError) else ''\nif get(9090, '/engine/live') == '503':\n  sys.exit('the engine has stalled: see the log of its agent')\nif get(9090, '/engine/ready') != '200' and get(9091, '/health') == 'refused':\n  sys.exit('the engine refuses connections or reports a failure')\n"
        readinessProbe:
          failureThreshold: 3
          periodSeconds: 10
          timeoutSeconds: 20
          exec:
            command:
            - /bin/sh
            - -c
            - command -v python3 >/dev/null || exit 0; exec python3 -ISc "$0"
            - "import os, socket, sys\ndef get(port, path):\n  try:\n    s = socket.create_connection((os.getenv('DYN_SYSTEM_HOST') or '127.0.0.1', port), 3)\n    s.sendall(f'GET {path} HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n'.encode())\n    return s.makefile(errors='replace').readline(99)[9:12]\n  except OSError as e:\n    return 'refused' if isinstance(e, ConnectionRefusedError) else ''\nif get(9090, '/engine/ready') == '503':\n  sys.exit('the engine is not ready: see the log of its agent')\nif get(9090, '/engine/ready') != '200' and get(9091, '/health') == 'refused':\n  sys.exit('the engine refuses connections or reports a failure')\n"
        startupProbe:
          httpGet: {path: /health, port: 30000, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 20
          failureThreshold: 720
        terminationMessagePolicy: FallbackToLogsOnError
      - name: dynamod-agent
        image: "example.test/dynamod:0.1.0"
        envFrom: [{secretRef: {name: s3-credentials}}]
        args:
        - agent
        - --engine=sglang
        - --engine-port=9091
        - --base-model=Qwen/Qwen3-0.6B
        - --max-lora-rank=64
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
        - {name: dynamod-keys, mountPath: /dynamod/keys, readOnly: true}
        - {name: dynamod-api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
        - {name: dynamod-peer-token, mountPath: /dynamod/peer-token, readOnly: true}
        env:
        - {name: DYNAMOD_ENGINE_ADMIN_KEY_FILE, value: /dynamod/keys/admin-api-key}
        - {name: DYNAMOD_CLIENT_PORT, value: "30000"}
        - {name: DYNAMOD_ENGINE_PORT, value: "9091"}
        - {name: DYNAMOD_CACHE_KEEP_FREE, value: "20"}
        - {name: DYNAMOD_AGENT_AUTH, value: "true"}
        - {name: DYNAMOD_OPERATOR_ACCOUNT, value: ops/dynamo-operator}
        - {name: DYNAMOD_GATEWAY_ACCOUNT, value: dynamod-gateway}
        - {name: DYNAMOD_RESTRICT_ADDRESSES, value: "true"}
        - {name: DYNAMOD_PEER_TOKEN_FILE, value: /dynamod/peer-token/token}
      securityContext: {supplementalGroups: [65532], fsGroup: 1000}
      initContainers:
      - name: dynamod-share-cache
        image: "example.test/dynamod:0.1.0"
        args: [cache, ls]
        terminationMessagePolicy: FallbackToLogsOnError
        env: [{name: DYNAMOD_CACHE_SHARE, value: /dynamod/adapters}]
        volumeMounts: [{name: dynamod-adapters, mountPath: /dynamod/adapters}]
        securityContext:
          runAsUser: 0
          runAsNonRoot: false
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL], add: [CHOWN, DAC_OVERRIDE, FOWNER, FSETID]}
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      serviceAccountName: agent-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: agent-sglang
  namespace: demo
  labels:
    nvidia.com/dynamo-base-model-hash: fb68f5a6
    nvidia.com/dynamo-component: Sglang
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: agent
    nvidia.com/dynamo-namespace: demo-agent
  annotations: {dynamod.dev/agent: inject, nvidia.com/dynamo-base-model: Qwen/Qwen3-0.6B}
spec:
  selector:
    nvidia.com/dynamo-component: Sglang
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-agent
  ports:
  - {port: 9090, protocol: TCP, targetPort: 9090, name: system}
  - {port: 8000, protocol: TCP, targetPort: 30000, name: http}
