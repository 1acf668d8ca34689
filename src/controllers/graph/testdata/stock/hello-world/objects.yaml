---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hello-world-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: hello-world-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: hello-world-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: hello-world-k8s-service-discovery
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
  name: hello-world-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: hello-world-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: hello-world-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: hello-world-k8s-service-discovery, namespace: demo}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: hello-world-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: hello-world
    nvidia.com/dynamo-namespace: demo-hello-world
  annotations: {dynamod.dev/source: 91474830c96f295a}
spec:
  backendFramework: vllm
  name: Frontend
  type: frontend
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/dynamo:1.3.0"
        workingDir: /workspace/examples/custom_backend/hello_world/
        command: [/bin/sh, -c]
        args: [python3 client.py]
        livenessProbe: {exec: {command: [/bin/sh, -c, echo ok]}, periodSeconds: 10, timeoutSeconds: 2}
        readinessProbe: {exec: {command: [/bin/sh, -c, echo ok]}, periodSeconds: 10, timeoutSeconds: 2}
        resources: {limits: {cpu: "1", memory: 2Gi}, requests: {cpu: "1", memory: 2Gi}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hello-world-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: hello-world
    nvidia.com/dynamo-namespace: demo-hello-world
spec:
  selector: {matchLabels: {nvidia.com/selector: hello-world-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: hello-world
        nvidia.com/dynamo-namespace: demo-hello-world
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: hello-world-frontend
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/dynamo:1.3.0"
        workingDir: /workspace/examples/custom_backend/hello_world/
        command: [/bin/sh, -c]
        args: [python3 client.py]
        livenessProbe: {exec: {command: [/bin/sh, -c, echo ok]}, periodSeconds: 10, timeoutSeconds: 2}
        readinessProbe: {exec: {command: [/bin/sh, -c, echo ok]}, periodSeconds: 10, timeoutSeconds: 2}
        resources: {limits: {cpu: "1", memory: 2Gi}, requests: {cpu: "1", memory: 2Gi}}
        ports: [{containerPort: 8000, name: http, protocol: TCP}]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-hello-world}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: hello-world}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: hello-world-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: hello-world-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: hello-world
    nvidia.com/dynamo-namespace: demo-hello-world
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-hello-world
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: hello-world-helloworldworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: HelloWorldWorker
    nvidia.com/dynamo-graph-deployment-name: hello-world
    nvidia.com/dynamo-namespace: demo-hello-world
  annotations: {dynamod.dev/awaits-generations: "true", dynamod.dev/source: 928439fbf849c0e6}
spec:
  backendFramework: vllm
  name: HelloWorldWorker
  type: worker
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/dynamo:1.3.0"
        workingDir: /workspace/examples/custom_backend/hello_world/
        command: [/bin/sh, -c]
        args: [python3 hello_world.py]
        livenessProbe: {exec: {command: [/bin/sh, -c, exit 0]}, periodSeconds: 5, timeoutSeconds: 2}
        readinessProbe: {exec: {command: [/bin/sh, -c, exit 0]}, initialDelaySeconds: 60, periodSeconds: 60}
        resources: {limits: {cpu: "1", memory: 4Gi}, requests: {cpu: "1", memory: 4Gi}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hello-world-helloworldworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: HelloWorldWorker
    nvidia.com/dynamo-graph-deployment-name: hello-world
    nvidia.com/dynamo-namespace: demo-hello-world
spec:
  selector: {matchLabels: {nvidia.com/selector: hello-world-helloworldworker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: HelloWorldWorker
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: hello-world
        nvidia.com/dynamo-namespace: demo-hello-world
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: hello-world-helloworldworker
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/dynamo:1.3.0"
        workingDir: /workspace/examples/custom_backend/hello_world/
        command: [/bin/sh, -c]
        args: [python3 hello_world.py]
        livenessProbe: {exec: {command: [/bin/sh, -c, exit 0]}, periodSeconds: 5, timeoutSeconds: 2}
        readinessProbe: {exec: {command: [/bin/sh, -c, exit 0]}, initialDelaySeconds: 60, periodSeconds: 60}
        resources: {limits: {cpu: "1", memory: 4Gi}, requests: {cpu: "1", memory: 4Gi}}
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
        - {name: DYN_NAMESPACE, value: demo-hello-world}
        - {name: DYN_COMPONENT, value: worker}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: hello-world}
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
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "45"}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: hello-world-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: hello-world-helloworldworker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: HelloWorldWorker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: hello-world
    nvidia.com/dynamo-namespace: demo-hello-world
spec:
  selector:
    nvidia.com/dynamo-component: HelloWorldWorker
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-hello-world
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
