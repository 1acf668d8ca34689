# A gateway's API keys, with two tenants. Both keys are public: replace them with random ones.
apiVersion: v1
kind: Secret
metadata:
  name: gateway-keys
stringData:
  keys: |
    version: 1
    tenants:
      - name: acme
        # printf %s example-key-of-acme | sha256sum
        keys: ["sha256:ded8e255c8b35f40c182d38cd977d2b28a91c113196934e02d5544736d42b174"]
        models: [Qwen/Qwen3-0.6B, "acme/*"]
        selector: team=acme # and the DynamoModels with this label
        weight: 2
        limits: {parallelRequests: 32, requestsPerMinute: 600, tokensPerMinute: 100000}
      - name: batch
        keys: [example-key-of-batch]
