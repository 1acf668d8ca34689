# Workers that start from a base DynamoModel: a plain engine, Dynamo's worker, the mock, and a group.
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata: {name: weights, namespace: demo, annotations: {dynamod.dev/weights: qwen3, dynamod.dev/weights-size: 20Gi}}
spec:
  components:
  - name: Vllm
    type: worker
    modelRef: {name: Qwen/Qwen3-8B}
    podTemplate:
      spec:
        containers:
        - {name: main, image: "vllm/vllm-openai:v0.31.0", args: [Qwen/Qwen3-8B, --revision, b968826d]}
  - name: Dynamo
    type: worker
    podTemplate:
      spec:
        volumes: [{name: dynamod-weights, hostPath: {path: /var/cache/weights, type: DirectoryOrCreate}}]
        containers:
        - name: main
          image: nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1
          command: [python3, -m, dynamo.vllm]
          args: [--model, Qwen/Qwen3-8B]
  - name: Mock
    type: worker
    modelRef: {name: Qwen/Qwen3-8B}
    podTemplate:
      spec:
        containers:
        - {name: main, image: dynamod, command: [dynamod, agent, --engine, mock]}
