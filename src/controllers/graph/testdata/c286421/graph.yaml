# deployments.json has the annotations that release c286421 wrote on this graph's Deployments.
# The gateway's source hash is the one that release 0.5.0 writes in its place, while it keeps the pods.
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata:
  name: g
  annotations: {dynamod.dev/gateway: "true", dynamod.dev/gateway-api-keys-secret: keys}
spec:
  components:
  - name: Defaults
    type: worker
    modelRef: {name: m}
    podTemplate: {spec: {containers: [{name: main, image: vllm/vllm-openai, args: [m]}]}}
  - name: Probed
    type: worker
    modelRef: {name: m}
    podTemplate:
      spec:
        containers:
        - {name: main, image: vllm/vllm-openai, args: [m], livenessProbe: {tcpSocket: {port: 8000}}}
  - name: Direct
    type: worker
    podTemplate:
      metadata: {annotations: {dynamod.dev/agent: inject}}
      spec: {containers: [{name: main, image: vllm/vllm-openai, args: [m]}]}
