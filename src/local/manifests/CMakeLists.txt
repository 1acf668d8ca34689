dynamod_layer(local/manifests
  USES base
  SOURCES manifest_objects.cc manifest_sources.cc
  TESTS manifest_objects_test.cc manifest_sources_test.cc)
