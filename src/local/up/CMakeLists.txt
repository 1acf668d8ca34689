dynamod_layer(local/up
  USES
    adapter base controllers/graph controllers/model controllers/operator http install kinds kube kube/builtin kube/client kube/runtime
    local/apiserver local/apiserver/builtin
    local/apiserver/identity local/apiserver/registry local/apiserver/store local/bundle local/controllers local/demo
    local/manifests local/node local/runtimes local/serve local/shim protocol/engines protocol/lora protocol/placement ui
  LIBRARIES ${CMAKE_DL_LIBS}  # dlopen, before glibc 2.34
  SOURCES
    apiserver_folder.cc background.cc control_plane.cc demo_download.cc demo_guide.cc demo_preparation.cc
    graph_answers.cc manifest_input.cc node_host.cc one_machine.cc operator_mirror.cc running_file.cc runtime_tools.cc
    engine_command.cc engine_facts.cc engine_launches.cc engine_start.cc worker_starts.cc
    engine_compiler.cc engine_memory.cc engine_outcome.cc start_draft.cc
    device_choice.cc gpus.cc rendered_admission.cc served_kinds.cc migration.cc snapshot_migration.cc stored_models.cc
    directories.cc instance.cc instance_screen.cc launch.cc machine_metrics.cc pod_network.cc remembered_flags.cc
  TESTS
    apiserver_folder_test.cc device_choice_test.cc gpus_test.cc graph_answers_test.cc running_file_test.cc
    engine_outcome_test.cc engine_start_test.cc served_kinds_test.cc pod_network_test.cc remembered_flags_test.cc
    snapshot_migration_test.cc
  TEST_USES testing)

# It compiles its sources again, because their library is among the last that can be linked.
add_executable(demo-download EXCLUDE_FROM_ALL demo_download_main.cc demo_download.cc device_choice.cc gpus.cc runtime_tools.cc
  engine_command.cc engine_compiler.cc engine_facts.cc engine_memory.cc engine_start.cc start_draft.cc worker_starts.cc)
target_link_libraries(demo-download PRIVATE dynamod_local_demo ${CMAKE_DL_LIBS})
target_precompile_headers(demo-download REUSE_FROM dynamod_pch)
set_target_properties(demo-download PROPERTIES UNITY_BUILD ON)
