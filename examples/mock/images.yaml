# Stands in for Dynamo's runtime images where there is no GPU and nothing is to be downloaded: workers fetch and verify real
# adapters, and run no model. For `dynamod up --image-map`.
images:
  - pattern: "dynamod*" # agents, and the gateway
    entrypoint: [dynamod]
    env: &store
      AWS_ENDPOINT_URL: http://store.dynamo-system:9000 # store.yaml
      HF_ENDPOINT: http://store.dynamo-system:9000
      AWS_ACCESS_KEY_ID: mock
      AWS_SECRET_ACCESS_KEY: mock
      AWS_REGION: us-east-1
  - pattern: "nvcr.io/nvidia/ai-dynamo/*"
    path: [runtime]
    env:
      <<: *store
