apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: absent
spec:
  modelName: absent
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: s3://my-bucket/loras/absent
