apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: over-http
spec:
  modelName: x
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: https://models.example/x
