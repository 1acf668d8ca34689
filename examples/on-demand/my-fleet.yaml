# Two vLLM workers behind a gateway. Clients call the Service my-fleet-gateway on port 8000.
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
        metadata:
          annotations:
            # A new worker is ready once it has its adapters.
            dynamod.dev/adapter-gate: "true"
        spec:
          containers:
            - name: main
              image: vllm/vllm-openai:v0.31.0
              # Each worker holds 32 adapters in memory, and runs 8 of them in one batch. These are the defaults.
              args: [Qwen/Qwen3-0.6B, --max-cpu-loras=32, --max-loras=8]
              resources:
                limits:
                  nvidia.com/gpu: "1"
