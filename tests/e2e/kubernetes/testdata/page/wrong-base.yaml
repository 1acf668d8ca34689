apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: wrong-base
spec:
  modelName: nowhere
  baseModelName: qwen/qwen3-0.6b  # the workers serve Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: s3://my-bucket/loras/my-lora
