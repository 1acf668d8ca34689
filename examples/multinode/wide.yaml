# One vLLM on two nodes of 8 GPUs, behind a gateway. The cluster needs the LeaderWorkerSet controller.
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata:
  name: wide
  annotations:
    dynamod.dev/agent: inject
    dynamod.dev/gateway: "true"
    dynamod.dev/disruption-budget: "1"
spec:
  components:
    - name: Worker
      type: worker
      replicas: 1
      multinode:
        nodeCount: 2
      modelRef:
        name: Qwen/Qwen2.5-72B-Instruct
      podTemplate:
        spec:
          containers:
            - name: main
              image: vllm/vllm-openai:v0.31.0
              command: [vllm, serve]
              # Each rank keeps its own copy of a loaded adapter, which has 421 MB at rank 16 on all linear layers.
              # So 16 host slots take up to 54 GB of RAM on each node, and the default of 32 would take 108 GB.
              args: [Qwen/Qwen2.5-72B-Instruct, --tensor-parallel-size=8, --pipeline-parallel-size=2, --max-cpu-loras=16]
              resources:
                limits:
                  nvidia.com/gpu: "8"
