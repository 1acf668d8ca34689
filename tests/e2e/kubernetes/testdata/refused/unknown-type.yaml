apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: unknown-type
spec:
  modelName: x
  baseModelName: Qwen/Qwen3-0.6B
  modelType: qlora
  source:
    uri: s3://my-bucket/x
