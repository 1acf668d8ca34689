apiVersion: v2
name: dynamod
description: Kubernetes operator for LoRA adapters and Dynamo inference graphs
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.30.0-0"
keywords: [lora, inference, vllm, sglang, dynamo]
