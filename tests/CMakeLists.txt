# `make test` runs the simulations, apart from a part of sim/oracle, and replays the fuzzers' inputs only with sanitizers.
# `make test-standalone` compiles them too.
if(DYNAMOD_UNITS AND NOT DYNAMOD_SANITIZE)
  set(only_on_request EXCLUDE_FROM_ALL)
endif()
add_subdirectory(sim ${only_on_request})
add_subdirectory(apiserver/oracle)
add_subdirectory(fuzz ${only_on_request})
add_subdirectory(tidy)
add_subdirectory(apiserver/streams)
add_subdirectory(tools)
add_test(NAME soak_checks COMMAND ${DYNAMOD_PYTHON} -B -m pytest -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/soak)
add_subdirectory(engine_rules)
