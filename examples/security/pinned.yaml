# A model that loads only one content. `dynamod check URI` prints the digest; this one is from examples/mock/store.yaml.
apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: pinned
spec:
  modelName: pinned
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: s3://my-bucket/loras/my-lora
    digest: sha256:6861940ffc18ba9e5de512b13286aaf89933c2c4f1534487d0c647272660676d
