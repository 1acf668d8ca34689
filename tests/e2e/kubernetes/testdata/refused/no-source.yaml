apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: no-source
spec:
  modelName: x
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
