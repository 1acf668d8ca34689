# Loaded by the first request, and evicted when others need the slot.
apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: rare
spec:
  modelName: rare
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: s3://my-bucket/loras/my-lora
  placement:
    policy: OnDemand
---
# One copy is always loaded, and requests add more.
apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: popular
spec:
  modelName: popular
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: s3://my-bucket/loras/my-lora-v2
  placement:
    policy: OnDemand
    replicas: 1
