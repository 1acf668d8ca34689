---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: eks-disagg-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: eks-disagg-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: eks-disagg-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: eks-disagg-k8s-service-discovery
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
  name: eks-disagg-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: eks-disagg-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: eks-disagg-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: eks-disagg-k8s-service-discovery, namespace: demo}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: eks-disagg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: eks-disagg
    nvidia.com/dynamo-namespace: demo-eks-disagg
  annotations: {dynamod.dev/source: 1a70d003e106655d}
spec:
  backendFramework: vllm
  name: Frontend
  type: frontend
  podTemplate:
    spec:
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector: {matchLabels: {nvidia.com/dynamo-graph-deployment-name: eks-disagg}}
            topologyKey: topology.kubernetes.io/zone
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/dynamo-frontend:1.2.1"
        command: [/bin/bash, -c, exec python3 -m dynamo.frontend --router-mode kv]
        env: [{name: HF_HOME, value: /home/dynamo/.cache/huggingface}]
        resources: {limits: {cpu: "8"}, requests: {cpu: "8"}}
        volumeMounts: [{name: model-cache, mountPath: /home/dynamo/.cache/huggingface}]
      volumes: [{name: model-cache, persistentVolumeClaim: {claimName: model-cache}}]
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: eks-disagg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: eks-disagg
    nvidia.com/dynamo-namespace: demo-eks-disagg
spec:
  selector: {matchLabels: {nvidia.com/selector: eks-disagg-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: eks-disagg
        nvidia.com/dynamo-namespace: demo-eks-disagg
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: eks-disagg-frontend
      annotations: {dynamod.dev/shutdown-seconds: "60"}
    spec:
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector: {matchLabels: {nvidia.com/dynamo-graph-deployment-name: eks-disagg}}
            topologyKey: topology.kubernetes.io/zone
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/dynamo-frontend:1.2.1"
        command: [/bin/bash, -c, exec python3 -m dynamo.frontend --router-mode kv]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-eks-disagg}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: eks-disagg}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        - {name: HF_HOME, value: /home/dynamo/.cache/huggingface}
        resources: {limits: {cpu: "8"}, requests: {cpu: "8"}}
        volumeMounts:
        - {name: model-cache, mountPath: /home/dynamo/.cache/huggingface}
        - {name: shared-memory, mountPath: /dev/shm}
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
      volumes:
      - {name: model-cache, persistentVolumeClaim: {claimName: model-cache}}
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      terminationGracePeriodSeconds: 1800
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: eks-disagg-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: eks-disagg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: eks-disagg
    nvidia.com/dynamo-namespace: demo-eks-disagg
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-eks-disagg
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: eks-disagg-vllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-graph-deployment-name: eks-disagg
    nvidia.com/dynamo-namespace: demo-eks-disagg
  annotations: {dynamod.dev/source: f90879281cce7af1}
spec:
  backendFramework: vllm
  name: VllmDecodeWorker
  type: decode
  podTemplate:
    spec:
      nodeSelector: {node.kubernetes.io/instance-type: g7e.12xlarge}
      tolerations: [{key: nvidia.com/gpu, operator: Exists, effect: NoSchedule}]
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.2.1-efa-amd64"
        command: [/bin/bash, -c, exec python3 -m dynamo.vllm --model Qwen/Qwen3-32B --disaggregation-mode decode]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        resources:
          limits: {nvidia.com/gpu: "1", vpc.amazonaws.com/efa: "1"}
          requests: {nvidia.com/gpu: "1", vpc.amazonaws.com/efa: "1"}
        securityContext: {capabilities: {add: [IPC_LOCK]}}
        volumeMounts: [{name: model-cache, mountPath: /home/dynamo/.cache/huggingface}]
      volumes: [{name: model-cache, persistentVolumeClaim: {claimName: model-cache}}]
  replicas: 1
  compilationCache: {pvcName: compilation-cache, mountPath: /home/dynamo/.cache/vllm}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: eks-disagg-vllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-graph-deployment-name: eks-disagg
    nvidia.com/dynamo-namespace: demo-eks-disagg
    nvidia.com/dynamo-sub-component-type: decode
spec:
  selector: {matchLabels: {nvidia.com/selector: eks-disagg-vllmdecodeworker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: VllmDecodeWorker
        nvidia.com/dynamo-component-type: decode
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: eks-disagg
        nvidia.com/dynamo-namespace: demo-eks-disagg
        nvidia.com/dynamo-sub-component-type: decode
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: eks-disagg-vllmdecodeworker
      annotations: {dynamod.dev/shutdown-seconds: "5"}
    spec:
      nodeSelector: {node.kubernetes.io/instance-type: g7e.12xlarge}
      tolerations: [{key: nvidia.com/gpu, operator: Exists, effect: NoSchedule}]
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.2.1-efa-amd64"
        command: [/bin/bash, -c, exec python3 -m dynamo.vllm --model Qwen/Qwen3-32B --disaggregation-mode decode]
        envFrom: [{secretRef: {name: hf-token-secret}}]
        resources:
          limits: {nvidia.com/gpu: "1", vpc.amazonaws.com/efa: "1"}
          requests: {nvidia.com/gpu: "1", vpc.amazonaws.com/efa: "1"}
        securityContext: {capabilities: {add: [IPC_LOCK]}}
        volumeMounts:
        - {name: model-cache, mountPath: /home/dynamo/.cache/huggingface}
        - {name: compilation-cache, mountPath: /home/dynamo/.cache/vllm}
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
        - {name: DYN_NAMESPACE, value: demo-eks-disagg}
        - {name: DYN_COMPONENT, value: decode}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: eks-disagg}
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
        - {name: VLLM_CACHE_ROOT, value: /home/dynamo/.cache/vllm}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "45"}
        terminationMessagePolicy: FallbackToLogsOnError
      volumes:
      - {name: model-cache, persistentVolumeClaim: {claimName: model-cache}}
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      - {name: compilation-cache, persistentVolumeClaim: {claimName: compilation-cache}}
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: eks-disagg-k8s-service-discovery
      enableServiceLinks: false
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: eks-disagg-vllmdecodeworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: eks-disagg
    nvidia.com/dynamo-namespace: demo-eks-disagg
    nvidia.com/dynamo-sub-component-type: decode
spec:
  selector:
    nvidia.com/dynamo-component: VllmDecodeWorker
    nvidia.com/dynamo-component-type: decode
    nvidia.com/dynamo-namespace: demo-eks-disagg
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
