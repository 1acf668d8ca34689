# LoRAEnabled: Frontend is beside workers that take adapters: it gets DYN_LORA_ENABLED=true
# LoRAEnabled: Decode has a modelRef, so adapters may be loaded on it: it gets DYN_LORA_ENABLED=true and --enable-lora --max-lora-rank 16 --lora-target-modules all (the annotation dynamod.dev/lora: "false" on it turns that off)
# CheckDynamoWorker: Decode: during an update of an adapter, dynamo.sglang may answer for it with the base model: give the graph the annotations dynamod.dev/gateway and dynamod.dev/versioned-names, both "true"
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: planned-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: planned-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: planned-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: planned-k8s-service-discovery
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
  name: planned-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: planned-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: planned-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: planned-k8s-service-discovery, namespace: demo}]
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
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: models, namespace: demo}
spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 10Gi}}, storageClassName: fast}
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: planned-frontend
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
  annotations:
    dynamod.dev/source: e3cf0069ba2742b0
    nvidia.com/dcd-spec: '{"version":1,"spec":{"ingress":{"enabled":true,"host":"chat","ingressControllerClassName":"nginx","tls":{"secretName":"chat-tls"}}}}'
spec:
  backendFramework: sglang
  name: Frontend
  type: frontend
  podTemplate:
    spec:
      containers:
      - name: main
        image: "example.test/sglang-runtime:1.3.0"
        env: [{name: DYN_LORA_ENABLED, value: "true"}]
    metadata: {labels: {app: chat}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: planned-frontend
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
spec:
  selector: {matchLabels: {nvidia.com/selector: planned-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        app: chat
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: planned
        nvidia.com/dynamo-namespace: demo-planned
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: planned-frontend
      annotations: {dynamod.dev/shutdown-seconds: "60"}
    spec:
      containers:
      - name: main
        image: "example.test/sglang-runtime:1.3.0"
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-planned}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: planned}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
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
      serviceAccountName: planned-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: planned-frontend
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-planned
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: planned-frontend
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
spec:
  ingressClassName: nginx
  rules:
  - host: chat.local
    http:
      paths: [{path: /, pathType: Prefix, backend: {service: {name: planned-frontend, port: {number: 8000}}}}]
  tls: [{hosts: [chat.local], secretName: chat-tls}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: planned-planner
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
  annotations: {dynamod.dev/source: d2295167f4772a8c}
spec:
  backendFramework: sglang
  name: Planner
  type: planner
  podTemplate:
    spec:
      containers:
      - {name: main, image: "example.test/sglang-runtime:1.3.0", command: [python3, -m, planner.planner_sla]}
    metadata: {labels: {app: chat}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: planned-planner
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
spec:
  selector: {matchLabels: {nvidia.com/selector: planned-planner}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        app: chat
        nvidia.com/dynamo-component: Planner
        nvidia.com/dynamo-component-type: planner
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: planned
        nvidia.com/dynamo-namespace: demo-planned
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: planned-planner
    spec:
      containers:
      - name: main
        image: "example.test/sglang-runtime:1.3.0"
        command: [python3, -m, planner.planner_sla]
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
        - {name: DYN_NAMESPACE, value: demo-planned}
        - {name: DYN_COMPONENT, value: planner}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: planned}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYN_SYSTEM_PORT, value: "9090"}
        - {name: PLANNER_PROMETHEUS_PORT, value: "9085"}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: planner-serviceaccount
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: planned-planner
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
spec:
  selector:
    nvidia.com/dynamo-component: Planner
    nvidia.com/dynamo-component-type: planner
    nvidia.com/dynamo-namespace: demo-planned
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: planned-decode
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-component: Decode
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
    tier: gpu
  annotations: {dynamod.dev/source: 067e9fbc91988ee0}
spec:
  backendFramework: sglang
  name: Decode
  type: decode
  podTemplate:
    metadata:
      annotations: {dynamod.dev/adapter-gate: "true", nvidia.com/deployment-strategy: Recreate, team: a}
      labels: {tier: gpu, app: chat}
    spec:
      terminationGracePeriodSeconds: 600
      containers:
      - {name: log-shipper, image: "example.test/shipper:2"}
      - name: main
        image: "example.test/sglang-runtime:1.3.0"
        command: [python3]
        args:
        - -m
        - dynamo.sglang
        - --model-path
        - /models/a
        - --enable-lora
        - --max-lora-rank
        - "16"
        - --lora-target-modules
        - all
        ports: [{name: bootstrap, containerPort: 12345}]
        livenessProbe: {tcpSocket: {port: 9090}}
        volumeMounts: [{name: models, mountPath: /models}]
        env: [{name: DYN_LORA_ENABLED, value: "true"}, {name: SGLANG_DISABLE_DSA_INDEXER_FUSION, value: "1"}]
  replicas: 2
  sharedMemorySize: 80Gi
  modelRef: {name: a}
  scalingAdapter: {}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: planned-decode
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-base-model-hash: ca978112
    nvidia.com/dynamo-component: Decode
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
    nvidia.com/dynamo-sub-component-type: decode
    tier: gpu
  annotations:
    dynamod.dev/adapter-gate: "true"
    nvidia.com/deployment-strategy: Recreate
    nvidia.com/dynamo-base-model: a
    team: a
spec:
  selector: {matchLabels: {nvidia.com/selector: planned-decode}}
  strategy: {type: Recreate}
  template:
    metadata:
      labels:
        app: chat
        nvidia.com/dynamo-base-model-hash: ca978112
        nvidia.com/dynamo-component: Decode
        nvidia.com/dynamo-component-type: decode
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: planned
        nvidia.com/dynamo-namespace: demo-planned
        nvidia.com/dynamo-sub-component-type: decode
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: planned-decode
        tier: gpu
      annotations:
        dynamod.dev/adapter-gate: "true"
        nvidia.com/deployment-strategy: Recreate
        nvidia.com/dynamo-base-model: a
        team: a
        dynamod.dev/shutdown-seconds: "5"
    spec:
      terminationGracePeriodSeconds: 600
      containers:
      - name: main
        image: "example.test/sglang-runtime:1.3.0"
        command: [python3]
        args:
        - -m
        - dynamo.sglang
        - --model-path
        - /models/a
        - --enable-lora
        - --max-lora-rank
        - "16"
        - --lora-target-modules
        - all
        ports:
        - {containerPort: 9090, name: system, protocol: TCP}
        - {containerPort: 19090, name: nixl, protocol: TCP}
        - {name: bootstrap, containerPort: 12345}
        livenessProbe: {tcpSocket: {port: 9090}}
        volumeMounts: [{name: models, mountPath: /models}, {name: shared-memory, mountPath: /dev/shm}]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-planned}
        - {name: DYN_COMPONENT, value: decode}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: planned}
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
        - {name: SGLANG_DISABLE_DSA_INDEXER_FUSION, value: "1"}
        - {name: DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS, value: "585"}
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
        terminationMessagePolicy: FallbackToLogsOnError
      - {name: log-shipper, image: "example.test/shipper:2"}
      volumes:
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 80Gi}}
      - {name: models, persistentVolumeClaim: {claimName: models}}
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: planned-k8s-service-discovery
      readinessGates: [{conditionType: dynamod.dev/AdaptersLoaded}]
  replicas: 2
---
apiVersion: v1
kind: Service
metadata:
  name: planned-decode
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-base-model-hash: ca978112
    nvidia.com/dynamo-component: Decode
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
    nvidia.com/dynamo-sub-component-type: decode
    tier: gpu
  annotations:
    dynamod.dev/adapter-gate: "true"
    nvidia.com/deployment-strategy: Recreate
    nvidia.com/dynamo-base-model: a
    team: a
spec:
  selector:
    nvidia.com/dynamo-component: Decode
    nvidia.com/dynamo-component-type: decode
    nvidia.com/dynamo-namespace: demo-planned
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: planned-router
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-component: Router
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
  annotations: {dynamod.dev/source: 758e8431344f4b83}
spec:
  backendFramework: sglang
  name: Router
  podTemplate:
    spec:
      securityContext: {}
      serviceAccountName: mine
      containers: [{name: main, image: "example.test/router:1", args: [exec router], ports: [{containerPort: 7000}]}]
    metadata: {labels: {app: chat}}
  replicas: 1
  sharedMemorySize: "0"
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: planned-router
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-component: Router
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
spec:
  selector: {matchLabels: {nvidia.com/selector: planned-router}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        app: chat
        nvidia.com/dynamo-component: Router
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: planned
        nvidia.com/dynamo-namespace: demo-planned
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: planned-router
    spec:
      securityContext: {}
      serviceAccountName: mine
      containers:
      - name: main
        image: "example.test/router:1"
        args: [exec router]
        ports: [{containerPort: 7000}]
        command: [/bin/sh, -c]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-planned}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: planned}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        terminationMessagePolicy: FallbackToLogsOnError
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: planned-router
  namespace: demo
  labels:
    app: chat
    nvidia.com/dynamo-component: Router
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: planned
    nvidia.com/dynamo-namespace: demo-planned
spec:
  selector: {nvidia.com/dynamo-component: Router, nvidia.com/dynamo-namespace: demo-planned}
  ports: [{port: 7000, protocol: TCP, targetPort: 7000, name: port-7000}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeploymentScalingAdapter
metadata:
  name: planned-decode
  namespace: demo
  labels: {nvidia.com/dynamo-component: Decode, nvidia.com/dynamo-graph-deployment-name: planned}
spec: {replicas: 2, dgdRef: {name: planned, componentName: Decode}}
