dynamod_layer(kube/builtin
  USES base kube kube/schema
  LIBRARIES ZLIB::ZLIB
  SOURCES
    builtin.cc canonical.cc go_convert.cc go_place.cc metadata.cc openapi.cc openapi_data.cc openapi_paths.cc
    openapi_v2.cc openapi_v2_gnostic.cc protobuf.cc resource_data.cc table_data.cc
  TESTS builtin_test.cc canonical_test.cc go_convert_test.cc openapi_test.cc openapi_v2_test.cc protobuf_test.cc)
set(openapi ${CMAKE_CURRENT_SOURCE_DIR}/openapi.bin)
set_source_files_properties(openapi_data.cc PROPERTIES
  COMPILE_DEFINITIONS DYNAMOD_OPENAPI_FILE="${openapi}"
  OBJECT_DEPENDS ${openapi})
# GCC's link-time optimisation separates the symbols that its assembly defines from their users.
set_property(SOURCE openapi_data.cc APPEND PROPERTY COMPILE_OPTIONS -fno-lto)
set_property(SOURCE openapi_data.cc PROPERTY SKIP_PRECOMPILE_HEADERS ON)
