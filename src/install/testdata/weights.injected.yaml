---
kind: Deployment
metadata:
  name: llm
  annotations:
    dynamod.dev/injected: '{"version":1,"model":"org/m","added":"134cb3e4 1ee14b00 2e8d9aab 304453f0 32193fd9 3b3484b5 3c395009 4aecaca2 4b4bd582 4e0a3adf 5d02fb82 6273cd55 6f79b954 83bec9b4 89707285 9381ed7d 9410358e 949d28fd 9bf207f2 a1a6f25e b751d0d1 bc42a127 bec2e704 cad792f5 cc8836d8 cff0b6e9 d0c0e779 dcf07952 e1272e68 e87f8741 f09ed248 fd767f95 ff4b2928"}'
spec:
  template:
    spec:
      containers:
      - name: llm
        command:
        - vllm
        - serve
        - org/m
        args:
        - --port
        - "9091"
        - --host
        - 127.0.0.1
        - --enable-lora
        - --max-lora-rank
        - "16"
        - --served-model-name
        - org/m
        volumeMounts:
        - name: dynamod-adapters
          mountPath: /dynamod/adapters
        - name: dynamod-weights
          mountPath: /dynamod/weights
          readOnly: true
        - name: dynamod-hub
          mountPath: /dynamod/hub
          readOnly: true
        env:
        - name: VLLM_ALLOW_RUNTIME_LORA_UPDATING
          value: "True"
        - name: HF_HUB_CACHE
          value: /dynamod/hub
        - name: HF_HUB_OFFLINE
          value: "1"
      volumes:
      - name: dynamod-adapters
        emptyDir: {}
      - name: dynamod-weights
        emptyDir:
          sizeLimit: 20Gi
      - name: dynamod-hub
        emptyDir: {}
      - name: dynamod-api-access
        projected:
          sources:
          - serviceAccountToken:
              path: token
              expirationSeconds: 14400
          - configMap:
              name: kube-root-ca.crt
              items:
              - key: ca.crt
                path: ca.crt
          - downwardAPI:
              items:
              - path: namespace
                fieldRef:
                  fieldPath: metadata.namespace
      - name: dynamod-peer-token
        projected:
          sources:
          - serviceAccountToken:
              path: token
              expirationSeconds: 14400
              audience: dynamod.dev/peer
      initContainers:
      - name: dynamod-agent
        image: dynamod:1
        args:
        - agent
        - --engine=vllm
        - --engine-port=9091
        - --base-model=org/m
        - --max-lora-rank=16
        - --cache-dir=/dynamod/adapters
        ports:
        - containerPort: 9090
          name: system
          protocol: TCP
        livenessProbe:
          httpGet:
            path: /metrics
            port: system
            scheme: HTTP
          periodSeconds: 10
          timeoutSeconds: 4
          failureThreshold: 3
        readinessProbe:
          httpGet:
            path: /health
            port: system
            scheme: HTTP
          periodSeconds: 10
          timeoutSeconds: 4
          failureThreshold: 3
        terminationMessagePolicy: FallbackToLogsOnError
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
        volumeMounts:
        - name: dynamod-adapters
          mountPath: /dynamod/adapters
        - name: dynamod-weights
          mountPath: /dynamod/weights
        - name: dynamod-hub
          mountPath: /dynamod/hub
        - name: dynamod-api-access
          mountPath: /var/run/secrets/kubernetes.io/serviceaccount
          readOnly: true
        - name: dynamod-peer-token
          mountPath: /dynamod/peer-token
          readOnly: true
        resources:
          requests:
            ephemeral-storage: 20Gi
        env:
        - name: DYNAMOD_WEIGHTS_SIZE
          value: "21474836480"
        - name: DYNAMOD_CLIENT_PORT
          value: "8000"
        - name: DYNAMOD_ENGINE_PORT
          value: "9091"
        - name: DYNAMOD_CACHE_KEEP_FREE
          value: "20"
        - name: DYNAMOD_CACHE_STORAGE_LIMIT
          valueFrom:
            resourceFieldRef:
              resource: limits.ephemeral-storage
              divisor: "1"
        - name: DYNAMOD_WEIGHTS
          value: m
        - name: DYNAMOD_WEIGHTS_DIR
          value: /dynamod/weights
        - name: DYNAMOD_HUB_DIR
          value: /dynamod/hub
        - name: DYNAMOD_WEIGHTS_MODEL
          value: org/m
        - name: DYNAMOD_AGENT_AUTH
          value: "true"
        - name: DYNAMOD_OPERATOR_ACCOUNT
          value: dynamo-system/dynamo-operator
        - name: DYNAMOD_GATEWAY_ACCOUNT
          value: dynamod-gateway
        - name: DYNAMOD_RESTRICT_ADDRESSES
          value: "true"
        - name: DYNAMOD_PEER_TOKEN_FILE
          value: /dynamod/peer-token/token
        startupProbe:
          httpGet:
            path: /weights/ready
            port: system
            scheme: HTTP
          periodSeconds: 1
          timeoutSeconds: 4
          failureThreshold: 2147483647
        restartPolicy: Always
    metadata:
      annotations:
        dynamod.dev/weights: m
        dynamod.dev/weights-size: 20Gi
        dynamod.dev/client-port: "8000"
        nvidia.com/dynamo-base-model: org/m
      labels:
        dynamod.dev/managed-weights: "true"
        nvidia.com/dynamo-base-model-hash: 4c1771e1
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
  progressDeadlineSeconds: 2147483647
