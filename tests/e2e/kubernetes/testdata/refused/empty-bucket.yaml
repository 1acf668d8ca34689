apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: empty-bucket
spec:
  modelName: x
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: s3:///loras/x
