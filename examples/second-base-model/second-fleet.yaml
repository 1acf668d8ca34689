# Mock workers of a second base model. They have no gateway of their own, and accept that of examples/mock/my-fleet.yaml.
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata:
  name: second-fleet
spec:
  components:
    - name: Worker
      type: worker
      modelRef:
        name: Qwen/Qwen3-1.7B
      podTemplate:
        metadata:
          annotations:
            dynamod.dev/gateway: "true"
            dynamod.dev/gateway-accounts: my-fleet-gateway
        spec:
          containers:
            - name: main
              image: dynamod
              args: [agent, --engine=mock, --base-model=Qwen/Qwen3-1.7B]
