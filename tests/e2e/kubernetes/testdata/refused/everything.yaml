apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: everything
spec:
  modelName: ""
  baseModelName: ""
  modelType: lora
  source:
    uri: my-bucket/x
