apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: unknown-scheme
spec:
  modelName: x
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: ftp://user:secret@host/x
