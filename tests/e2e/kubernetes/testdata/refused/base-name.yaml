apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: base-name
spec:
  modelName: Qwen/Qwen3-0.6B
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: s3://my-bucket/x
