# CommandAdded: Worker has arguments and no command: it runs python3 -m dynamo.vllm, as backendFramework says
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: picked-k8s-service-discovery
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: picked-k8s-service-discovery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: picked-k8s-service-discovery-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: picked-k8s-service-discovery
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
  name: picked-k8s-service-discovery-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: picked-k8s-service-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: picked-k8s-service-discovery-role}
subjects: [{kind: ServiceAccount, name: picked-k8s-service-discovery, namespace: demo}]
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: epp-serviceaccount
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: epp-serviceaccount
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: epp-serviceaccount-pool-role
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: epp-serviceaccount
rules:
- {apiGroups: [""], resources: [endpoints], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
- apiGroups: [nvidia.com]
  resources: [dynamoworkermetadatas]
  verbs: [create, get, list, watch, update, patch, delete]
- {apiGroups: [inference.networking.k8s.io], resources: [inferencepools], verbs: [get, list, watch]}
- {apiGroups: [inference.networking.x-k8s.io], resources: [inferencepools], verbs: [get, list, watch]}
- {apiGroups: [inference.networking.x-k8s.io], resources: [inferenceobjectives], verbs: [get, list, watch]}
- {apiGroups: [inference.networking.x-k8s.io], resources: [inferencemodelrewrites], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: epp-serviceaccount-pool-binding
  namespace: demo
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/managed-by: dynamo-operator
    app.kubernetes.io/name: epp-serviceaccount
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: epp-serviceaccount-pool-role}
subjects: [{kind: ServiceAccount, name: epp-serviceaccount, namespace: demo}]
---
apiVersion: inference.networking.k8s.io/v1
kind: InferencePool
metadata:
  name: picked-pool
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Epp
    nvidia.com/dynamo-component-type: epp
    nvidia.com/dynamo-graph-deployment-name: picked
spec:
  targetPorts: [{number: 8000}]
  selector: {matchLabels: {nvidia.com/dynamo-component-class: worker, nvidia.com/dynamo-namespace: demo-picked}}
  endpointPickerRef: {kind: Service, name: picked-epp, port: {number: 9002}}
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: picked-epp
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Epp
    nvidia.com/dynamo-graph-deployment-name: picked
    nvidia.com/dynamo-namespace: demo-picked
  annotations: {dynamod.dev/source: e75743d03346381d}
spec:
  backendFramework: vllm
  name: Epp
  type: epp
  podTemplate: {spec: {containers: [{name: main, image: "example.test/epp:1.3.0"}]}}
  replicas: 1
  eppConfig:
    config:
      plugins: [{name: picker, type: max-score-picker}]
      schedulingProfiles: [{name: decode, plugins: [{pluginRef: picker}]}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: picked-epp
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Epp
    nvidia.com/dynamo-graph-deployment-name: picked
    nvidia.com/dynamo-namespace: demo-picked
  annotations:
    dynamod.dev/epp-config: '{"plugins":[{"name":"picker","type":"max-score-picker"}],"schedulingProfiles":[{"name":"decode","plugins":[{"pluginRef":"picker"}]}],"apiVersion":"inference.networking.x-k8s.io/v1alpha1","kind":"EndpointPickerConfig"}'
    sidecar.istio.io/inject: "false"
spec:
  selector: {matchLabels: {nvidia.com/selector: picked-epp}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Epp
        nvidia.com/dynamo-component-type: epp
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: picked
        nvidia.com/dynamo-namespace: demo-picked
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: picked-epp
      annotations:
        dynamod.dev/epp-config: '{"plugins":[{"name":"picker","type":"max-score-picker"}],"schedulingProfiles":[{"name":"decode","plugins":[{"pluginRef":"picker"}]}],"apiVersion":"inference.networking.x-k8s.io/v1alpha1","kind":"EndpointPickerConfig"}'
        sidecar.istio.io/inject: "false"
    spec:
      containers:
      - name: main
        image: "example.test/epp:1.3.0"
        volumeMounts:
        - {name: epp-config, mountPath: /etc/epp, readOnly: true}
        - {name: hf-cache, mountPath: /home/nonroot/.cache}
        - {name: shared-memory, mountPath: /dev/shm}
        args:
        - --pool-name
        - picked-pool
        - --pool-namespace
        - demo
        - --pool-group
        - inference.networking.k8s.io
        - -v
        - "4"
        - --zap-encoder
        - json
        - --grpc-port
        - "9002"
        - --grpc-health-port
        - "9003"
        - --config-file
        - /etc/epp/epp-config-dynamo.yaml
        livenessProbe: {initialDelaySeconds: 5, periodSeconds: 10, grpc: {port: 9003, service: inference-extension}}
        readinessProbe: {initialDelaySeconds: 5, periodSeconds: 10, grpc: {port: 9003, service: inference-extension}}
        startupProbe: {failureThreshold: 180, periodSeconds: 10, grpc: {port: 9003, service: inference-extension}}
        ports:
        - {containerPort: 9002, name: grpc, protocol: TCP}
        - {containerPort: 9003, name: grpc-health, protocol: TCP}
        - {containerPort: 9090, name: metrics, protocol: TCP}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: DYN_NAMESPACE, value: demo-picked}
        - {name: DYN_COMPONENT, value: epp}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: picked}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: USE_STREAMING, value: "true"}
        - {name: RUST_LOG, value: info}
        - {name: DYN_ENFORCE_DISAGG, value: "false"}
        - {name: DYN_NAMESPACE_PREFIX, value: demo-picked}
        terminationMessagePolicy: FallbackToLogsOnError
      volumes:
      - downwardAPI:
          items:
          - path: epp-config-dynamo.yaml
            fieldRef: {fieldPath: "metadata.annotations['dynamod.dev/epp-config']"}
        name: epp-config
      - {emptyDir: {}, name: hf-cache}
      - {name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}
      terminationGracePeriodSeconds: 130
      serviceAccountName: epp-serviceaccount
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: picked-epp
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Epp
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: picked
    nvidia.com/dynamo-namespace: demo-picked
  annotations:
    dynamod.dev/epp-config: '{"plugins":[{"name":"picker","type":"max-score-picker"}],"schedulingProfiles":[{"name":"decode","plugins":[{"pluginRef":"picker"}]}],"apiVersion":"inference.networking.x-k8s.io/v1alpha1","kind":"EndpointPickerConfig"}'
    sidecar.istio.io/inject: "false"
spec:
  selector:
    nvidia.com/dynamo-component: Epp
    nvidia.com/dynamo-component-type: epp
    nvidia.com/dynamo-namespace: demo-picked
  ports: [{port: 9002, protocol: TCP, targetPort: grpc, name: grpc, appProtocol: http2}]
---
apiVersion: nvidia.com/v1beta1
kind: DynamoComponentDeployment
metadata:
  name: picked-worker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-component-class: worker
    nvidia.com/dynamo-graph-deployment-name: picked
    nvidia.com/dynamo-namespace: demo-picked
  annotations: {dynamod.dev/source: f31f00b9f3cec884}
spec:
  backendFramework: vllm
  name: Worker
  type: worker
  podTemplate:
    spec:
      containers:
      - name: main
        image: "example.test/vllm-runtime:1.3.0"
        args: [--model, Qwen/Qwen3-0.6B]
        command: [python3, -m, dynamo.vllm]
      - name: frontend
        image: "example.test/vllm-runtime:1.3.0"
        args: [-m, dynamo.frontend, --router-mode, direct]
    metadata: {labels: {nvidia.com/dynamo-component-class: worker}}
  replicas: 1
  frontendSidecar: frontend
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: picked-worker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-component-class: worker
    nvidia.com/dynamo-graph-deployment-name: picked
    nvidia.com/dynamo-namespace: demo-picked
spec:
  selector: {matchLabels: {nvidia.com/selector: picked-worker}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    metadata:
      labels:
        nvidia.com/dynamo-component: Worker
        nvidia.com/dynamo-component-class: worker
        nvidia.com/dynamo-component-type: worker
        nvidia.com/dynamo-discovery-backend: kubernetes
        nvidia.com/dynamo-discovery-enabled: "true"
        nvidia.com/dynamo-graph-deployment-name: picked
        nvidia.com/dynamo-namespace: demo-picked
        nvidia.com/metrics-enabled: "true"
        nvidia.com/selector: picked-worker
      annotations: {dynamod.dev/shutdown-seconds: "5"}
    spec:
      containers:
      - name: main
        image: "example.test/vllm-runtime:1.3.0"
        args: [--model, Qwen/Qwen3-0.6B]
        command: [python3, -m, dynamo.vllm]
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
        - {name: DYN_NAMESPACE, value: demo-picked}
        - {name: DYN_COMPONENT, value: worker}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: picked}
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
      - name: frontend
        image: "example.test/vllm-runtime:1.3.0"
        args: [-m, dynamo.frontend, --router-mode, direct]
        command: [python3]
        livenessProbe:
          httpGet: {path: /live, port: http, scheme: HTTP}
          periodSeconds: 10
          timeoutSeconds: 1
          failureThreshold: 3
          initialDelaySeconds: 15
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
        - {name: DYN_NAMESPACE, value: demo-picked}
        - {name: DYN_COMPONENT, value: frontend}
        - {name: DYN_PARENT_DGD_K8S_NAME, value: picked}
        - {name: DYN_PARENT_DGD_K8S_NAMESPACE, value: demo}
        - {name: DYN_DISCOVERY_BACKEND, value: kubernetes}
        - {name: DYNAMO_PORT, value: "8000"}
        - {name: DYN_HTTP_PORT, value: "8000"}
        terminationMessagePolicy: FallbackToLogsOnError
      volumes: [{name: shared-memory, emptyDir: {medium: Memory, sizeLimit: 8Gi}}]
      terminationGracePeriodSeconds: 60
      restartPolicy: Always
      securityContext: {fsGroup: 1000}
      serviceAccountName: picked-k8s-service-discovery
      enableServiceLinks: false
  replicas: 1
---
apiVersion: v1
kind: Service
metadata:
  name: picked-worker
  namespace: demo
  labels:
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-component-class: worker
    nvidia.com/dynamo-discovery-backend: kubernetes
    nvidia.com/dynamo-discovery-enabled: "true"
    nvidia.com/dynamo-graph-deployment-name: picked
    nvidia.com/dynamo-namespace: demo-picked
spec:
  selector:
    nvidia.com/dynamo-component: Worker
    nvidia.com/dynamo-component-type: worker
    nvidia.com/dynamo-namespace: demo-picked
  ports: [{port: 9090, protocol: TCP, targetPort: system, name: system}]
