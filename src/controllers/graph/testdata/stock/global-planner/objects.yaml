---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gp-ctrl-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: gp-ctrl-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gp-ctrl-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: gp-ctrl-k8s-service-discovery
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
  name: gp-ctrl-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: gp-ctrl-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: gp-ctrl-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: gp-ctrl-k8s-service-discovery, namespace: demo}]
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
  name: gp-ctrl-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
  annotations: {dynamod.dev/source: 9cff679f79226c03}
spec:
  name: Frontend
  type: frontend
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.frontend]
        args: [--router-mode, round-robin, --namespace, demo-gp-ctrl]
    metadata: {annotations: {dynamod.dev/namespace-scope: prefix}}
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gp-ctrl-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
  annotations: {dynamod.dev/namespace-scope: prefix}
spec:
  selector: {matchLabels: {nvidia.com/selector: gp-ctrl-frontend}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Frontend
        nvidia.com/dynamo-component-type: frontend
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: gp-ctrl
        nvidia.com/dynamo-namespace: demo-gp-ctrl
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: gp-ctrl-frontend
      annotations: {dynamod.dev/namespace-scope: prefix, dynamod.dev/shutdown-seconds: "60"}
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.frontend]
        args: [--router-mode, round-robin, --namespace, demo-gp-ctrl]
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
        - {name: DYN_NAMESPACE, value: demo-gp-ctrl}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: gp-ctrl}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        - {name: DYN_NAMESPACE_PREFIX, value: demo-gp-ctrl}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 1800
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: gp-ctrl-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: gp-ctrl-frontend
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
  annotations: {dynamod.dev/namespace-scope: prefix}
spec:
  selector:
    nvidia.com/dynamo-component: Frontend
    nvidia.com/dynamo-component-type: frontend
    nvidia.com/dynamo-namespace: demo-gp-ctrl
  ports: [{port: 8000, protocol: TCP, targetPort: http, name: http}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: gp-ctrl-globalplanner
  namespace: demo
  labels:
    nvidia.com/dynamo-component: GlobalPlanner
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
  annotations: {dynamod.dev/source: 3e1620af49d6a096}
spec:
  name: GlobalPlanner
  type: planner
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.global_planner]
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gp-ctrl-globalplanner
  namespace: demo
  labels:
    nvidia.com/dynamo-component: GlobalPlanner
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
spec:
  selector: {matchLabels: {nvidia.com/selector: gp-ctrl-globalplanner}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: GlobalPlanner
        nvidia.com/dynamo-component-type: planner
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: gp-ctrl
        nvidia.com/dynamo-namespace: demo-gp-ctrl
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: gp-ctrl-globalplanner
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.global_planner]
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
        - {name: DYN_NAMESPACE, value: demo-gp-ctrl}
        - {name: DYN_COMPONENT, value: planner}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: gp-ctrl}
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
  name: gp-ctrl-globalplanner
  namespace: demo
  labels:
    nvidia.com/dynamo-component: GlobalPlanner
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
spec:
  selector:
    nvidia.com/dynamo-component: GlobalPlanner
    nvidia.com/dynamo-component-type: planner
    nvidia.com/dynamo-namespace: demo-gp-ctrl
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: gp-ctrl-globalrouter
  namespace: demo
  labels:
    nvidia.com/dynamo-component: GlobalRouter
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
  annotations: {dynamod.dev/source: d191534c5b87805e}
spec:
  name: GlobalRouter
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.global_router]
        args: [--config, /config/global_router_config.json, --namespace, demo-gp-ctrl]
        volumeMounts: [{name: global-router-config, mountPath: /config, readOnly: true}]
      volumes: [{name: global-router-config, configMap: {name: gp-global-router-config}}]
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gp-ctrl-globalrouter
  namespace: demo
  labels:
    nvidia.com/dynamo-component: GlobalRouter
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
spec:
  selector: {matchLabels: {nvidia.com/selector: gp-ctrl-globalrouter}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: GlobalRouter
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: gp-ctrl
        nvidia.com/dynamo-namespace: demo-gp-ctrl
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: gp-ctrl-globalrouter
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.global_router]
        args: [--config, /config/global_router_config.json, --namespace, demo-gp-ctrl]
        volumeMounts:
        - {name: global-router-config, mountPath: /config, readOnly: true}
        - {name: shared-memory, mountPath: /dev/shm}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-gp-ctrl}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: gp-ctrl}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        terminationMessagePolicy: FallbackToLogsOnError
      volumes:
      - {name: global-router-config, configMap: {name: gp-global-router-config}}
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: gp-ctrl-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: gp-ctrl-globalrouter
  namespace: demo
  labels:
    nvidia.com/dynamo-component: GlobalRouter
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
spec:
  selector: {nvidia.com/dynamo-component: GlobalRouter, nvidia.com/dynamo-namespace: demo-gp-ctrl}
  clusterIP: None
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: gp-ctrl-localrouter
  namespace: demo
  labels:
    nvidia.com/dynamo-component: LocalRouter
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
  annotations: {dynamod.dev/source: f168b563878396ab}
spec:
  name: LocalRouter
  podTemplate:
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.router]
        args: [--endpoint, demo-gp-ctrl.prefill.generate, --router-block-size, "16"]
        env: [{name: DYN_SYSTEM_PORT, value: "9090"}]
  replicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gp-ctrl-localrouter
  namespace: demo
  labels:
    nvidia.com/dynamo-component: LocalRouter
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
spec:
  selector: {matchLabels: {nvidia.com/selector: gp-ctrl-localrouter}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: LocalRouter
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: gp-ctrl
        nvidia.com/dynamo-namespace: demo-gp-ctrl
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: gp-ctrl-localrouter
    spec:
      containers:
      - name: main
        image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.3.1"
        command: [python3, -m, dynamo.router]
        args: [--endpoint, demo-gp-ctrl.prefill.generate, --router-block-size, "16"]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-gp-ctrl}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: gp-ctrl}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYN_SYSTEM_PORT, value: "9090"}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: shared-memory, mountPath: /dev/shm}]
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: gp-ctrl-k8s-service-discovery
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: gp-ctrl-localrouter
  namespace: demo
  labels:
    nvidia.com/dynamo-component: LocalRouter
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: gp-ctrl
    nvidia.com/dynamo-namespace: demo-gp-ctrl
spec:
  selector: {nvidia.com/dynamo-component: LocalRouter, nvidia.com/dynamo-namespace: demo-gp-ctrl}
  clusterIP: None
