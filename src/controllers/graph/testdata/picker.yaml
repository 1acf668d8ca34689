# An endpoint picker with an inline configuration, and workers with a frontend beside them.
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata: {name: picked}
spec:
  backendFramework: vllm
  components:
  - name: Epp
    type: epp
    eppConfig:
      config:
        plugins: [{name: picker, type: max-score-picker}]
        schedulingProfiles: [{name: decode, plugins: [{pluginRef: picker}]}]
    podTemplate: {spec: {containers: [{name: main, image: "example.test/epp:1.3.0"}]}}
  - name: Worker
    type: worker
    frontendSidecar: frontend
    podTemplate:
      spec:
        containers:
        - {name: main, image: "example.test/vllm-runtime:1.3.0", args: [--model, Qwen/Qwen3-0.6B]}
        - {name: frontend, image: "example.test/vllm-runtime:1.3.0", args: [-m, dynamo.frontend, --router-mode, direct]}
