dynamod_layer(kinds
  USES base kube kube/builtin kube/patch protocol/lora protocol/weights
  SOURCES
    builtin_types.cc crd.cc crd_frame.cc crd_graphs.cc schema.cc conversion/leftovers.cc conversion/conversion.cc
    conversion/conversion_component.cc conversion/conversion_graph.cc conversion/conversion_pod.cc
    conversion/conversion_specs.cc conversion/conversion_stash.cc graph/component_validation.cc graph/multinode_validation.cc
    graph/graph_admission.cc graph/graph_defaults.cc graph/graph_leftovers.cc graph/graph_validation.cc
    graph/pod_template.cc graph/runtime_version.cc graph/scaled_replicas.cc
    model/dynamo_model_admission.cc model/dynamo_model_validation.cc
    model/canary_validation.cc model/folder.cc model/source_validation.cc model/local_source.cc
    model/source_policy.cc model/source_policy_yaml.cc model/assessment.cc model/reasons.cc model/serving.cc
    model/proposal.cc model/weights_pin.cc model/wait.cc model/warnings.cc settings/ignored_settings.cc settings/key_table.cc settings/keys.cc
  TESTS
    model/source_policy_test.cc model/source_policy_yaml_test.cc model/assessment_test.cc model/serving_test.cc
    model/proposal_test.cc model/weights_pin_test.cc model/wait_test.cc settings/settings_test.cc
    crd_refused_fields_test.cc
    crd_graphs_test.cc crd_test.cc schema_test.cc conversion/conversion_test.cc graph/graph_admission_test.cc
    graph/graph_defaults_test.cc graph/graph_test.cc graph/graph_validation_test.cc graph/runtime_version_test.cc
    graph/scaled_replicas_test.cc
    model/dynamo_model_admission_test.cc model/dynamo_model_test.cc model/dynamo_model_validation_test.cc
    model/canary_validation_test.cc model/folder_test.cc model/source_validation_test.cc model/local_source_test.cc
  TEST_USES kube/schema local/apiserver/validation testing
  TEST_LIBRARIES rapidcheck)
