# For `make test-engine-rules`: TOPIC/table.cc prints that topic's rules as JSON.
if(NOT DYNAMOD_UNIT_TESTS)
  return()
endif()

add_custom_target(engine_rule_tables)
function(dynamod_rule_table topic)
  add_executable(engine_rules_${topic} EXCLUDE_FROM_ALL ${topic}/table.cc)
  target_include_directories(engine_rules_${topic} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(engine_rules_${topic} PRIVATE dynamod_protocol_engines ${ARGN})
  target_precompile_headers(engine_rules_${topic} REUSE_FROM dynamod_pch)
  add_dependencies(engine_rule_tables engine_rules_${topic})
endfunction()

dynamod_rule_table(commands)

add_executable(engine_rules_render EXCLUDE_FROM_ALL commands/render.cc)
target_link_libraries(engine_rules_render PRIVATE dynamod_controllers_graph)
target_precompile_headers(engine_rules_render REUSE_FROM dynamod_pch)
add_dependencies(engine_rule_tables engine_rules_render)
dynamod_rule_table(routes dynamod_protocol_inference)
dynamod_rule_table(metrics dynamod_agent_engine dynamod_testing)
dynamod_rule_table(adapters dynamod_adapter)
dynamod_rule_table(memory)
