dynamod_layer(kube/patch
  USES base kube kube/schema
  SOURCES json_patch.cc merge_patch.cc strategic_list.cc strategic_patch.cc three_way_merge.cc
  TESTS json_patch_suite_test.cc json_patch_test.cc merge_patch_test.cc strategic_patch_test.cc
    three_way_merge_test.cc
  TEST_USES kube/builtin)
