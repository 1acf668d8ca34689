# One vLLM worker behind a gateway, with the base model of examples/adapters/pirate and robot.
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata:
  name: my-fleet
  annotations:
    dynamod.dev/gateway: "true"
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
