dynamod_layer(local/apiserver/registry
  USES base kube kube/builtin kube/schema
  SOURCES discovery.cc object.cc registry.cc resource.cc strategy.cc
  TESTS registry_test.cc)
