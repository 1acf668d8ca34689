# Plain engines behind a gateway that has every setting.
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata:
  name: fleet
  namespace: demo
  annotations:
    dynamod.dev/gateway: "true"
    dynamod.dev/gateway-replicas: "2"
    dynamod.dev/gateway-tls-secret: fleet-tls
    dynamod.dev/gateway-api-keys-secret: fleet-keys
    dynamod.dev/gateway-resources: '{"limits":{"cpu":2}}'
spec:
  components:
  - name: Worker
    type: worker
    replicas: 2
    modelRef: {name: Qwen/Qwen3-0.6B}
    podTemplate:
      spec:
        imagePullSecrets: [{name: registry}]
        containers:
        - name: main
          image: vllm/vllm-openai:v0.31.0
          args: [Qwen/Qwen3-0.6B]
          resources: {requests: {cpu: "4"}}
