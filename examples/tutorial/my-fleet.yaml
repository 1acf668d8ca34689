# The base model of examples/adapters/pirate and robot, and one vLLM worker for it behind a gateway.
apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: smollm2
spec:
  modelName: HuggingFaceTB/SmolLM2-135M-Instruct
  baseModelName: HuggingFaceTB/SmolLM2-135M-Instruct
  modelType: base
  source:
    uri: hf://HuggingFaceTB/SmolLM2-135M-Instruct
---
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata:
  name: my-fleet
  annotations:
    dynamod.dev/gateway: "true"
    dynamod.dev/weights: smollm2
    dynamod.dev/weights-size: 1Gi
spec:
  components:
    - name: Worker
      type: worker
      modelRef:
        name: HuggingFaceTB/SmolLM2-135M-Instruct
      podTemplate:
        spec:
          containers:
            - name: main
              image: vllm/vllm-openai:v0.31.0
              args: [HuggingFaceTB/SmolLM2-135M-Instruct]
              resources:
                limits:
                  nvidia.com/gpu: "1"
