# The programs that bench/converge runs: built by `make bench` alone, and never with sanitizers.
if(DYNAMOD_SANITIZE)
  return()
endif()

add_library(dynamod_bench STATIC EXCLUDE_FROM_ALL benchlib/program.cc)
target_include_directories(dynamod_bench PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(dynamod_bench PUBLIC dynamod_kube_client CLI11::CLI11)
target_precompile_headers(dynamod_bench REUSE_FROM dynamod_pch)
add_custom_target(bench_programs)

function(dynamod_bench_program name)
  cmake_parse_arguments(P "" "" "SOURCES;USES" ${ARGN})
  add_executable(${name} EXCLUDE_FROM_ALL ${P_SOURCES})
  target_link_libraries(${name} PRIVATE dynamod_bench ${P_USES})
  target_precompile_headers(${name} REUSE_FROM dynamod_pch)
  add_dependencies(bench_programs ${name})
endfunction()

dynamod_bench_program(worker_farm SOURCES benchlib/worker_farm.cc USES dynamod_testing)
dynamod_bench_program(model_load SOURCES benchlib/model_load.cc USES dynamod_kinds)
dynamod_bench_program(bare_client SOURCES benchlib/bare_client.cc benchlib/bare_worker.cc USES dynamod_allocator dynamod_kinds dynamod_protocol_worker)
dynamod_bench_program(scripted_api_server SOURCES converge/scripted_api_server.cc USES dynamod_testing dynamod_kinds)
dynamod_bench_program(http_bench SOURCES converge/http_bench.cc USES dynamod_testing)
dynamod_bench_program(store_bench SOURCES apiserver/store_bench.cc USES dynamod_testing dynamod_local_apiserver_store)
dynamod_bench_program(assignment_bench SOURCES fetch/assignment_bench.cc USES dynamod_protocol_weights)
dynamod_bench_program(api_load SOURCES apiserver/api_load.cc)
dynamod_bench_program(ttft_sim
  SOURCES placement/ttft/engine.cc placement/ttft/gateway_router.cc placement/ttft/model_routers.cc placement/ttft/ttft_sim.cc
  USES dynamod_gateway_routing)

# The backend and the clients of bench/gateway need nothing of Kubernetes.
foreach(name gpu_engine inference_load workload)
  add_executable(${name} EXCLUDE_FROM_ALL gateway/${name}.cc)
  target_link_libraries(${name} PRIVATE dynamod_http CLI11::CLI11)
  target_precompile_headers(${name} REUSE_FROM dynamod_pch)
  add_dependencies(bench_programs ${name})
endforeach()
target_sources(gpu_engine PRIVATE gateway/gpu_scheduler.cc)
target_include_directories(gpu_engine PRIVATE ${CMAKE_SOURCE_DIR})
add_library(slow_clock MODULE EXCLUDE_FROM_ALL benchlib/slow_clock.cc)
set_target_properties(slow_clock PROPERTIES CXX_VISIBILITY_PRESET default LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
add_dependencies(bench_programs slow_clock)
