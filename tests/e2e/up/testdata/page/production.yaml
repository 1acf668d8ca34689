# "Base model meta-llama/Llama-3.3-70B-Instruct running via DGD/DCD"
apiVersion: v1
kind: Namespace
metadata:
  name: production
---
apiVersion: nvidia.com/v1alpha1
kind: DynamoGraphDeployment
metadata:
  name: llama
  namespace: production
spec:
  backendFramework: vllm
  services:
    Worker:
      modelRef:
        name: meta-llama/Llama-3.3-70B-Instruct
      componentType: worker
      replicas: 2
      resources:
        limits:
          gpu: "1"
      extraPodSpec:
        mainContainer:
          image: nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest
          args: [--model, meta-llama/Llama-3.3-70B-Instruct]
