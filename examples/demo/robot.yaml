# The second adapter of `dynamod demo`, beside the one of the quick start.
apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: robot
spec:
  modelName: robot
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: s3://my-bucket/loras/robot
