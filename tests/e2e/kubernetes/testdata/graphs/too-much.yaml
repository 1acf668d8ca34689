apiVersion: nvidia.com/v1alpha1
kind: DynamoGraphDeployment
metadata:
  name: too-much
spec:
  backendFramework: trtllm
  services:
    Worker:
      componentType: worker
      multinode:
        nodeCount: 2
      resources:
        limits:
          gpu: one
      extraPodSpec:
        mainContainer:
          image: example.test/tensorrtllm-runtime:1.3.0
