# Dynamo's worker behind a gateway, with a probe that names its system port.
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata: {name: fleet, namespace: demo, annotations: {dynamod.dev/gateway: "true"}}
spec:
  backendFramework: vllm
  components:
  - name: Frontend
    type: frontend
    podTemplate: {spec: {containers: [{name: main, image: "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1"}]}}
  - name: Worker
    type: worker
    modelRef: {name: Qwen/Qwen3-0.6B}
    podTemplate:
      spec:
        containers:
        - name: main
          image: nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1
          args: [--model, Qwen/Qwen3-0.6B, --max-cpu-loras, "4"]
          startupProbe: {httpGet: {path: /health, port: 9090}, failureThreshold: 60}
