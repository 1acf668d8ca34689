dynamod_layer(local/apiserver/validation
  USES base kube kube/schema local/apiserver/cel
  LIBRARIES re2::re2
  SOURCES
    cel_types.cc crd_list_check.cc crd_object.cc crd_schema_check.cc crd_spec_check.cc crd_structural.cc
    crd_versions_check.cc custom_resource.cc formats.cc go_value.cc names.cc object_meta.cc rule_check.cc
    schema_check.cc schema_node.cc structural_check.cc validate.cc
  TESTS custom_resource_test.cc definitions_test.cc names_test.cc objects_test.cc)
