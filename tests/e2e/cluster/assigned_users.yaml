# What the variant "users" has of OpenShift: its API group, and the ID rules of restricted-v2 in restricted namespaces.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: securitycontextconstraints.security.openshift.io}
spec:
  group: security.openshift.io
  scope: Cluster
  names: {kind: SecurityContextConstraints, plural: securitycontextconstraints}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: {name: assign-ids}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector: {matchLabels: {pod-security.kubernetes.io/enforce: restricted}}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{securityContext: Object.spec.securityContext{
          runAsUser: object.spec.?securityContext.?runAsUser.orValue(1000680000),
          fsGroup: object.spec.?securityContext.?fsGroup.orValue(1000680000)}}}
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: assign-ids}
spec: {policyName: assign-ids}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: require-assigned-ids}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {pod-security.kubernetes.io/enforce: restricted}}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  validations:
  - message: unable to validate against any security context constraint
    expression: >-
      object.spec.securityContext.runAsUser == 1000680000 && object.spec.securityContext.fsGroup == 1000680000 &&
      object.spec.containers.all(c, c.?securityContext.?runAsUser.orValue(1000680000) == 1000680000)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: require-assigned-ids}
spec: {policyName: require-assigned-ids, validationActions: [Deny]}
