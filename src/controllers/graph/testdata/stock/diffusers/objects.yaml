---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fastvideo-agg-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: fastvideo-agg-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: fastvideo-agg-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: fastvideo-agg-k8s-service-discovery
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
  name: fastvideo-agg-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: fastvideo-agg-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: fastvideo-agg-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: fastvideo-agg-k8s-service-discovery, namespace: demo}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: fastvideo-agg-fastvideoworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: FastVideoWorker
    nvidia.com/dynamo-graph-deployment-name: fastvideo-agg
    nvidia.com/dynamo-namespace: demo-fastvideo-agg
  annotations: {dynamod.dev/source: 44b6967a88413e10}
spec:
  name: FastVideoWorker
  type: worker
  podTemplate:
    spec:
      imagePullSecrets: [{name: my-image-pull-secret}]
      tolerations: [{key: dedicated, operator: Equal, value: user-workload, effect: NoSchedule}]
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/fastvideo-runtime:1.2.0"
        imagePullPolicy: IfNotPresent
        workingDir: /opt/app
        command: [python, worker.py]
        env:
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: LD_LIBRARY_PATH, value: ""}
        - {name: HF_HOME, value: /home/dynamo/.cache/huggingface}
        resources: {limits: {nvidia.com/gpu: "1"}, requests: {nvidia.com/gpu: "1"}}
        volumeMounts: [{name: huggingface-cache, mountPath: /home/dynamo/.cache/huggingface}]
      volumes: [{name: huggingface-cache, persistentVolumeClaim: {claimName: huggingface-cache}}]
  replicas: 1
  sharedMemorySize: 8Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fastvideo-agg-fastvideoworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: FastVideoWorker
    nvidia.com/dynamo-graph-deployment-name: fastvideo-agg
    nvidia.com/dynamo-namespace: demo-fastvideo-agg
spec:
  selector: {matchLabels: {nvidia.com/selector: fastvideo-agg-fastvideoworker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: FastVideoWorker
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: fastvideo-agg
        nvidia.com/dynamo-namespace: demo-fastvideo-agg
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: fastvideo-agg-fastvideoworker
    spec:
      imagePullSecrets: [{name: my-image-pull-secret}]
      tolerations: [{key: dedicated, operator: Equal, value: user-workload, effect: NoSchedule}]
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/fastvideo-runtime:1.2.0"
        imagePullPolicy: IfNotPresent
        workingDir: /opt/app
        command: [python, worker.py]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-fastvideo-agg}
        - {name: DYN_COMPONENT, value: worker}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: fastvideo-agg}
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
        - {name: LD_LIBRARY_PATH, value: ""}
        - {name: HF_HOME, value: /home/dynamo/.cache/huggingface}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "45"}
        resources: {limits: {nvidia.com/gpu: "1"}, requests: {nvidia.com/gpu: "1"}}
        volumeMounts:
        - {name: huggingface-cache, mountPath: /home/dynamo/.cache/huggingface}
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
        terminationMessagePolicy: FallbackToLogsOnError
      volumes:
      - {name: huggingface-cache, persistentVolumeClaim: {claimName: huggingface-cache}}
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: fastvideo-agg-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: fastvideo-agg-fastvideoworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: FastVideoWorker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: fastvideo-agg
    nvidia.com/dynamo-namespace: demo-fastvideo-agg
spec:
  selector:
    nvidia.com/dynamo-component: FastVideoWorker
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-fastvideo-agg
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: fastvideo-agg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: fastvideo-agg
    nvidia.com/dynamo-namespace: demo-fastvideo-agg
  annotations: {dynamod.dev/source: 7ad690599a742c29}
spec:
  name: Frontend
  type: frontend
  podTemplate:
    spec:
      imagePullSecrets: [{name: my-image-pull-secret}]
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/fastvideo-runtime:1.2.0"
        imagePullPolicy: IfNotPresent
        command: [python, -m, dynamo.frontend]
        args: [--http-port, "8000"]
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fastvideo-agg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: fastvideo-agg
    nvidia.com/dynamo-namespace: demo-fastvideo-agg
spec:
  selector: {matchLabels: {nvidia.com/selector: fastvideo-agg-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: fastvideo-agg
        nvidia.com/dynamo-namespace: demo-fastvideo-agg
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: fastvideo-agg-frontend
      annotations: {dynamod.dev/shutdown-seconds: "60"}
    spec:
      imagePullSecrets: [{name: my-image-pull-secret}]
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/fastvideo-runtime:1.2.0"
        imagePullPolicy: IfNotPresent
        command: [python, -m, dynamo.frontend]
        args: [--http-port, "8000"]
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
        - {name: DYN_NAMESPACE, value: demo-fastvideo-agg}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: fastvideo-agg}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 1800
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: fastvideo-agg-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: fastvideo-agg-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: fastvideo-agg
    nvidia.com/dynamo-namespace: demo-fastvideo-agg
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-fastvideo-agg
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
