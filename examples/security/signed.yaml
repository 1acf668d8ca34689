# A model that follows its source, and loads only what one key has signed. Replace the URI and the key with yours.
apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: signed
spec:
  modelName: signed
  baseModelName: Qwen/Qwen3-0.6B
  modelType: lora
  source:
    uri: s3://my-bucket/loras/signed
    interval: 10m
    verify:
      publicKey: |
        -----BEGIN PUBLIC KEY-----
        MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE9Qx3LUJNVD9SzRiV93EKdQCGqTpO
        f8kqJU+N5uKiQnA5fLEv340JS0kZBUogg8uQK4uQwCFk0G4gfDEGTdb+VQ==
        -----END PUBLIC KEY-----
