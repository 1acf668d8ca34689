# examples/on-demand/my-fleet.yaml for `dynamod up` without an engine: each worker is an agent with the mock engine.
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata:
  name: my-fleet
  annotations:
    dynamod.dev/gateway: "true"
    dynamod.dev/disruption-budget: "1"
spec:
  components:
    - name: Worker
      type: worker
      replicas: 2
      modelRef:
        name: Qwen/Qwen3-0.6B
      podTemplate:
        spec:
          containers:
            - name: main
              image: dynamod
              args:
                - agent
                - --engine=mock
                - --base-model=Qwen/Qwen3-0.6B
                - --host-slots=32
                - --batch-slots=8
                - --mock-load-time=200ms
