# YAML and numbers held against Kubernetes' own Go packages; skipped with a sentence where there is no Go.
add_executable(yaml_oracle_driver driver.cc)
target_link_libraries(yaml_oracle_driver PRIVATE dynamod_base)
add_test(NAME yaml_oracle
         COMMAND ${DYNAMOD_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/compare.py
                 $<TARGET_FILE:yaml_oracle_driver> ${CMAKE_CURRENT_BINARY_DIR})
set_tests_properties(yaml_oracle PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 300)

# Built-in kinds: protobuf vectors, canonical form, quantities, structural schemas, the generated files.
add_executable(kinds_oracle_driver kinds_driver.cc)
target_link_libraries(kinds_oracle_driver PRIVATE dynamod_kube_builtin)
add_test(NAME kinds_oracle
         COMMAND ${DYNAMOD_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/kinds.py
                 $<TARGET_FILE:kinds_oracle_driver> ${CMAKE_CURRENT_BINARY_DIR})
set_tests_properties(kinds_oracle PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 600)

# Our CEL against Google's runtime: cel/runtime.py installs its Python package once; skipped where it cannot be had.
add_executable(cel_oracle_driver cel/driver.cc)
target_link_libraries(cel_oracle_driver PRIVATE dynamod_local_apiserver_cel)
add_test(NAME cel_oracle
         COMMAND ${DYNAMOD_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/cel/compare.py $<TARGET_FILE:cel_oracle_driver>)
set_tests_properties(cel_oracle PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 900)

# Patches, JSONPath and server-side apply against evanphx/json-patch, apimachinery, client-go and structured-merge-diff.
add_executable(merge_oracle_driver merge_driver.cc)
target_link_libraries(merge_oracle_driver PRIVATE dynamod_local_apiserver_apply dynamod_kube_builtin dynamod_kube_patch)
add_test(NAME merge_oracle
         COMMAND ${DYNAMOD_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/merge.py
                 $<TARGET_FILE:merge_oracle_driver> ${CMAKE_CURRENT_BINARY_DIR})
set_tests_properties(merge_oracle PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 600)

foreach(oracle yaml kinds cel merge)
  target_precompile_headers(${oracle}_oracle_driver REUSE_FROM dynamod_pch)
endforeach()

# These three judge the embedded API server, and two of them compile much of Kubernetes first. `make test-oracles` runs them.
set_tests_properties(kinds_oracle cel_oracle merge_oracle PROPERTIES LABELS apiserver_oracle)
