dynamod_layer(local/apiserver/apply
  USES base kube kube/schema
  SOURCES
    apply.cc check_type.cc compare_values.cc field_set.cc field_updater.cc managed_entries.cc merge_values.cc
    path_element.cc type_ref.cc typed_sets.cc versions.cc
  TESTS apply_test.cc field_set_test.cc track_update_test.cc
  TEST_USES kube/builtin)
